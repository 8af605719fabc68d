# SPDX-License-Identifier: Apache-2.0
"""What generation_suite.py gives both to the inference program and to transformers."""

from pathlib import Path
from typing import Any

SMOLLM = "HuggingFaceTB/SmolLM2-135M-Instruct"
LICENSE = " ".join((Path(__file__).parents[3] / "LICENSE").read_text().split())
QUESTIONS = ["What is the capital of France?", f"{LICENSE[:900]}\n\nWhat is this text about?"]
PROMPTS = ["A", "The cat sat on the mat.", LICENSE[:300]]
NEW_TOKENS = 24
DATE = "2031-03-07"

LLAMA3 = {"rope_type": "llama3", "factor": 8.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0}
LLAMA3 |= {"original_max_position_embeddings": 64}
LINEAR = {"rope_type": "linear", "factor": 4.0}
WINDOW = {"use_sliding_window": True, "sliding_window": 9, "max_window_layers": 1}
GEMMA = {"sliding_window": 9, "sliding_window_pattern": 2, "query_pre_attn_scalar": 20}

# For each model, its type and its settings. The newest transformers saves it.
NETWORKS: dict[str, tuple[str, dict[str, Any]]] = {
    "llama": ("llama", {}),
    "tied": ("llama", {"tie_word_embeddings": True, "head_dim": 12}),
    "llama3": ("llama", {"rope_parameters": LLAMA3 | {"rope_theta": 500.0}}),
    "linear": ("llama", {"rope_parameters": LINEAR | {"rope_theta": 500.0}}),
    "mistral": ("mistral", {"sliding_window": 9}),
    "mistral-whole": ("mistral", {"sliding_window": None}),
    "qwen2": ("qwen2", {}),
    "qwen2-window": ("qwen2", WINDOW),
    "qwen3": ("qwen3", {"head_dim": 16}),
    "gemma3": ("gemma3_text", GEMMA | {"head_dim": 16, "tie_word_embeddings": False}),
}

# Some of those again, with config.json as older versions wrote it. None removes a member.
OLD = {"rope_parameters": None, "layer_types": None, "rope_theta": 300}
OLDER_NETWORKS: dict[str, dict[str, Any]] = {
    "llama": {"tie_word_embeddings": True},
    "llama3": OLD | {"rope_scaling": LLAMA3},
    "linear": OLD | {"rope_scaling": {"type": "linear", "factor": 2.0}},
    "qwen2-window": OLD,
    "gemma3": OLD | GEMMA | {"rope_scaling": LINEAR, "rope_local_base_freq": 50},
}

# Each template imitates the constructs that a family of models uses.
TEMPLATES = {
    "llama3": """{{- bos_token }}
{%- if not date_string is defined %}
    {%- set date_string = strftime_now("%d %b %Y") if strftime_now is defined else "some day" %}
{%- endif %}
{%- if messages[0]['role'] == 'system' %}
    {%- set intro = messages[0]['content']|trim %}
    {%- set messages = messages[1:] %}
{%- endif %}
{{- "[system] Today: " + date_string + "\\n" }}
{%- if tools is not none %}
    {%- for tool in tools %}{{- tool | tojson(indent=4) + "\\n" }}{% endfor %}
{%- endif %}
{{- intro }}
{%- for message in messages %}
    {%- if 'tool_calls' in message %}
        {{- message.tool_calls[0].function.arguments | tojson }}
    {%- elif message.content is mapping or message.role == "tool" and message.content is iterable %}
        {{- message.content | tojson }}
    {%- else %}
        {{- '[' + message['role'] + '] ' + message['content'] | trim + eos_token }}
    {%- endif %}
{%- endfor %}
{%- if add_generation_prompt %}[assistant] {% endif %}
""",
    "qwen": """{%- if tools is iterable and tools | length > 0 %}
    {%- for tool in tools %}{{ tool | tojson }}
    {% endfor %}
{%- endif %}
{%- set found = namespace(question=none) %}
{%- for message in messages[::-1] %}
    {%- if message.role == "user" and not message.content.startswith('<result>') %}
        {%- set found.question = messages|length - 1 - loop.index0 %}{% break %}
    {%- endif %}
{%- endfor %}
{%- for message in messages %}
    {%- set text = message.content if message.content is string else '' %}
    {%- if '</think>' in text and loop.index0 < found.question %}
        {%- set text = text.split('</think>')[-1].lstrip('\\n') %}
    {%- endif %}
    {{- '<' ~ message.role ~ '>' ~ text }}
    {%- for call in message.tool_calls %}
        {%- for name, value in call.function.arguments|items %}{{ name }}={{ value }}{% endfor %}
    {%- endfor %}
{% endfor %}
{%- if enable_thinking is defined and enable_thinking is false %}<think></think>{% endif %}""",
    "mistral": """{%- set asked = messages | selectattr("role", "equalto", "user") | list %}
{{- bos_token }}
{%- for message in messages if message.role != "system" %}
    {%- if message.get("tool_calls") is not none %}{% continue %}{% endif %}
    {%- if tools is not none and message == asked[-1] %}
        {%- for key, value in tools[0].function.items() if key != "return" %}
            {{- '"' + key + '": ' + (value if value is string else value|tojson) }}
        {%- endfor %}
    {%- endif %}
    {%- if message.role == "assistant" %}
        {%- generation -%} {{ message.content|string + eos_token }} {%- endgeneration %}
    {%- else %}[INST] {{ message.content }}[/INST]{% endif %}
{%- endfor %}""",
    "gemma": "{{ bos_token }}{% for message in messages %}"
    "{% if (message['role'] == 'user') != (loop.index0 % 2 == 0) %}"
    "{{ raise_exception('The roles must take turns') }}{% endif %}"
    "{{ {'assistant': 'model'}.get(message.role, message.role) + '\n' + message.content | trim }}"
    "{% endfor %}{{ tools }}{{ documents }}{{ sep_token }}{{ sep_token is defined }}",
    "zephyr": "{% for message in messages %}\r\n  {% if message['role'] != 'tool' %}\r\n"
    "{{ '<|' + message.role.title() + '|>\r\n' + message.content|default('') + pad_token }}\r\n"
    "  {% endif %}\r\n{% if loop.last and not tools %}\r\n{{ '<|bot|>' }}\r\n{% endif %}\r\n"
    "{% endfor %}\r\n",
}

PARAMETERS = {"type": "object", "properties": {"city": {"enum": ["<a>", 1.5, None]}}, "x": {}}
TOOL = {"type": "function", "function": {"name": "weather", "parameters": PARAMETERS}}
CALL = {"id": "1", "type": "function", "function": {"name": "weather", "arguments": {"a": ["b"]}}}
CHATS: list[dict[str, Any]] = [
    {"messages": [{"role": "user", "content": " Hello \n"}]},
    {"messages": [{"role": "system", "content": "Be brief. "}, {"role": "user", "content": "Hi"}]},
    {
        "messages": [
            {"role": "user", "content": "One"},
            {"role": "assistant", "content": "<think>Hm.</think>\nTwo"},
            {"role": "user", "content": "Three"},
        ]
    },
    {
        "messages": [
            {"role": "user", "content": "Rain?"},
            {"role": "assistant", "content": None, "tool_calls": [CALL]},
            {"role": "tool", "content": "No & 'never'", "tool_call_id": "1"},
        ],
        "tools": [TOOL],
    },
]

EXPRESSIONS = [
    "[none, true, 1, 1.0, 1e-7, 1e22, 'a', \"b'c\", 'd\"\\'', '\\n\\x00é\\u200b', {'k': [1]}]",
    "{'b': 'é<😀\\x7f', 'a': [], 3: [1.0, none, true]} | tojson",
    "{'b': 'é<😀\\x7f', 'a': [{}, 2]} | tojson(ensure_ascii=true, sort_keys=true, indent=1)",
    "{'a': [1, 2]} | tojson(separators=(',', ':'), indent=none)",
    "[[1, 'a'], none] | join('-')",
    "['\\x1f a '.strip(), 'xax'.lstrip('x'), 'xax'.rstrip('x'), ' a\\x1c' | trim]",
    "[' a  b c '.split(), ' a  b c '.split(none, 1), ' a  b c '.rsplit(maxsplit=1), ''.split()]",
    "['a,b,c'.split(',', 1), 'a,b,c'.rsplit(',', 1), ''.split(','), 'a,b'.split(sep=',')]",
    "['éaéa'.find('a'), 'éaéa'.rfind('a'), 'éaéa'.index('a', 2), 'a'.find('b'), 'ab'.count('')]",
    "['a=b=c'.partition('='), 'a=b=c'.rpartition('='), 'a'.rpartition('=') | list]",
    "[(), (1e22,), ('a', [2]), {'k': (1, 2)}.items() | list, (1, 'a') | tojson]",
    "['a\\r\\nb\\rc\\n'.splitlines(), 'a\\r\\n\\nb'.splitlines(true), \"it's 2nd\".title()]",
    "['ab'.removeprefix('a'), 'ab'.removesuffix('a'), 'ab'.endswith(('c', 'b')), 'aB'.upper()]",
    "['a 1'.islower(), 'A 1'.isupper(), ''.isdigit(), '12'.isdigit(), '{}!'.format('a')]",
    "[['a', 'b'].index('b'), {'a': 1}.copy(), {'a': 1}.keys() | list, '-'.join(['a', 'b'])]",
    "[none is iterable, 'a' is sequence, {} is sequence, true is number, missing | length]",
    "[missing | items | list, missing is none, tools is none, documents is defined, pad_token]",
    "strftime_now('%Y-%m-%d %A %a %B %b %-d %e %j %y %H:%M:%S.%f %I %p %%')",
]
