# SPDX-License-Identifier: Apache-2.0
"""Lists all objects of SciPy and scikit-learn that can be returned.

Each is listed under its form, which says how a node takes it apart and how the caller builds it.
Before adding a class, or changing a package's version, read what its methods pass to compiled code,
to `getattr` and to the constructors of sparse matrices, which do not check indices.
"""

from __future__ import annotations

TAG = "__science__"
PACKAGES = ("scipy", "sklearn")

# These forms use only documented attributes and constructors, so any version can build them.
PUBLIC_FORMS = {"mapping", "tuple", "sparse", "spline", "arguments", "distribution", "masked"}

# The modules of the classes from which the caller's own estimators may derive.
MIXINS = """
    abc builtins typing sklearn.base sklearn.callback._callback_support
    sklearn.feature_selection._base sklearn.utils._metadata_requests sklearn.utils._repr_html.base
    sklearn.utils._set_output""".split()

# The attributes of estimators that a node leaves out, and that no result may have. The caller
# computes them again, or they matter only during a fit.
LEFT_OUT = """
    _base_loss _callback_fit_ctx _in_fit _loss _loss_function_ _n_threads _parent_callback_ctx
    _raw_predict _skl_callbacks_to_teardown _tree _xp f_""".split()

# A warm start hands the old coefficients to compiled code, whatever the shape of the new data.
# Only the estimators of these modules, which do not, keep that parameter.
WARM_STARTS = ("sklearn.ensemble._forest", "sklearn.ensemble._bagging", "sklearn.neural_network")

_SCIPY = {
    "mapping": {
        "scipy._lib._util": "_RichResult",
        "scipy.integrate._bvp": "BVPResult",
        "scipy.integrate._ivp.ivp": "OdeResult",
        "scipy.optimize": "OptimizeResult RootResults",
    },
    "tuple": {
        "scipy.integrate._quadrature": "QMCQuadResult",
        "scipy.stats._binned_statistic": """
            BinnedStatistic2dResult BinnedStatisticResult BinnedStatisticddResult""",
        "scipy.stats._common": "ConfidenceInterval",
        "scipy.stats._crosstab": "CrosstabResult",
        "scipy.stats._fit": "GoodnessOfFitResult",
        "scipy.stats._hypotests": "Epps_Singleton_2sampResult",
        "scipy.stats._mannwhitneyu": "MannwhitneyuResult",
        "scipy.stats._mgc": "MGCResult",
        "scipy.stats._morestats": """
            AndersonResult Anderson_ksampResult AnsariResult BartlettResult FlignerResult
            LeveneResult Mean MedianTestResult ShapiroResult Std_dev Variance WilcoxonResult""",
        "scipy.stats._mstats_basic": """
            BrunnerMunzelResult DescribeResult F_onewayResult FriedmanchisquareResult KruskalResult
            KurtosistestResult MannwhitneyuResult ModeResult NormaltestResult PointbiserialrResult
            SenSeasonalSlopesResult SkewtestResult Ttest_1sampResult Ttest_indResult
            Ttest_relResult""",
        "scipy.stats._stats_mstats_common": "SiegelslopesResult TheilslopesResult",
        "scipy.stats._stats_py": """
            BrunnerMunzelResult ConfidenceInterval CumfreqResult DescribeResult F_onewayResult
            FriedmanchisquareResult KruskalResult KstestResult KurtosistestResult LinregressResult
            ModeResult NormaltestResult PearsonRResult Power_divergenceResult RanksumsResult
            RelfreqResult SigmaclipResult SignificanceResult SkewtestResult TtestResult
            Ttest_indResult""",
        "scipy.stats.contingency": "Chi2ContingencyResult",
    },
    "attributes": {
        "scipy.integrate": "OdeSolution",
        "scipy.integrate._ivp.base": "ConstantDenseOutput",
        "scipy.integrate._ivp.bdf": "BdfDenseOutput",
        "scipy.integrate._ivp.lsoda": "LsodaDenseOutput",
        "scipy.integrate._ivp.radau": "RadauDenseOutput",
        "scipy.integrate._ivp.rk": "Dop853DenseOutput RkDenseOutput",
        "scipy.stats._binomtest": "BinomTestResult",
        "scipy.stats._hypotests": """
            BarnardExactResult BoschlooExactResult CramerVonMisesResult SomersDResult
            TukeyHSDResult""",
        "scipy.stats._odds_ratio": "OddsRatioResult",
        "scipy.stats._page_trend_test": "PageTrendTestResult",
        "scipy.stats._relative_risk": "RelativeRiskResult",
        "scipy.stats._resampling": """
            BootstrapResult MonteCarloTestResult PermutationTestResult PowerResult""",
        "scipy.stats._stats_py": "AlexanderGovernResult QuantileTestResult",
        "scipy.stats._survival": "ECDFResult EmpiricalDistributionFunction LogRankResult",
    },
    "sparse": {
        "scipy.sparse": """
            bsr_array bsr_matrix coo_array coo_matrix csc_array csc_matrix csr_array csr_matrix
            dia_array dia_matrix dok_array dok_matrix lil_array lil_matrix""",
    },
    "spline": {
        "scipy.interpolate": """
            Akima1DInterpolator BPoly BSpline CubicHermiteSpline CubicSpline PPoly
            PchipInterpolator""",
    },
    "fitpack": {
        "scipy.interpolate": "InterpolatedUnivariateSpline LSQUnivariateSpline UnivariateSpline",
    },
    "arguments": {
        "scipy.interpolate": "RegularGridInterpolator interp1d",
        "scipy.optimize": "LbfgsInvHessProduct",
        "scipy.stats": "gaussian_kde",
    },
    "distribution": {
        "scipy.stats._distn_infrastructure": "rv_continuous_frozen rv_discrete_frozen",
    },
    "fit": {"scipy.stats._fit": "FitResult"},
    "named": {"scipy.special": "expit logit"},
}

_SKLEARN = {
    "estimator": {
        "sklearn.calibration": """
            CalibratedClassifierCV _CalibratedClassifier _SigmoidCalibration _TemperatureScaling""",
        "sklearn.cluster": """
            AffinityPropagation AgglomerativeClustering DBSCAN FeatureAgglomeration HDBSCAN KMeans
            MeanShift MiniBatchKMeans OPTICS SpectralClustering""",
        "sklearn.compose": "ColumnTransformer TransformedTargetRegressor make_column_selector",
        "sklearn.covariance": """
            EllipticEnvelope EmpiricalCovariance LedoitWolf MinCovDet OAS ShrunkCovariance""",
        "sklearn.cross_decomposition": "CCA PLSCanonical PLSRegression PLSSVD",
        "sklearn.decomposition": """
            FactorAnalysis FastICA IncrementalPCA KernelPCA LatentDirichletAllocation MiniBatchNMF
            NMF PCA TruncatedSVD""",
        "sklearn.discriminant_analysis": "LinearDiscriminantAnalysis QuadraticDiscriminantAnalysis",
        "sklearn.dummy": "DummyClassifier DummyRegressor",
        "sklearn.ensemble": """
            AdaBoostClassifier AdaBoostRegressor BaggingClassifier BaggingRegressor
            ExtraTreesClassifier ExtraTreesRegressor GradientBoostingClassifier
            GradientBoostingRegressor HistGradientBoostingClassifier HistGradientBoostingRegressor
            IsolationForest RandomForestClassifier RandomForestRegressor RandomTreesEmbedding
            StackingClassifier StackingRegressor VotingClassifier VotingRegressor""",
        "sklearn.ensemble._hist_gradient_boosting.binning": "_BinMapper",
        "sklearn.feature_extraction": "DictVectorizer FeatureHasher",
        "sklearn.feature_extraction.text": """
            CountVectorizer HashingVectorizer TfidfTransformer TfidfVectorizer""",
        "sklearn.feature_selection": """
            GenericUnivariateSelect RFE RFECV SelectFdr SelectFpr SelectFromModel SelectFwe
            SelectKBest SelectPercentile SequentialFeatureSelector VarianceThreshold""",
        "sklearn.frozen": "FrozenEstimator",
        "sklearn.gaussian_process": "GaussianProcessClassifier GaussianProcessRegressor",
        "sklearn.gaussian_process._gpc": "_BinaryGaussianProcessClassifierLaplace",
        "sklearn.gaussian_process.kernels": """
            ConstantKernel DotProduct ExpSineSquared Exponentiation Matern Product RBF
            RationalQuadratic Sum WhiteKernel""",
        "sklearn.impute": "IterativeImputer KNNImputer MissingIndicator SimpleImputer",
        "sklearn.isotonic": "IsotonicRegression",
        "sklearn.kernel_approximation": "Nystroem RBFSampler",
        "sklearn.kernel_ridge": "KernelRidge",
        "sklearn.linear_model": """
            ARDRegression BayesianRidge ElasticNet ElasticNetCV GammaRegressor HuberRegressor Lars
            LarsCV Lasso LassoCV LassoLars LassoLarsCV LassoLarsIC LinearRegression
            LogisticRegression LogisticRegressionCV MultiTaskElasticNet MultiTaskElasticNetCV
            MultiTaskLasso MultiTaskLassoCV OrthogonalMatchingPursuit OrthogonalMatchingPursuitCV
            Perceptron PoissonRegressor QuantileRegressor RANSACRegressor Ridge RidgeCV
            RidgeClassifier RidgeClassifierCV SGDClassifier SGDOneClassSVM SGDRegressor
            TheilSenRegressor TweedieRegressor""",
        "sklearn.manifold": "Isomap MDS SpectralEmbedding TSNE",
        "sklearn.mixture": "BayesianGaussianMixture GaussianMixture",
        "sklearn.model_selection": """
            FixedThresholdClassifier GridSearchCV GroupKFold GroupShuffleSplit KFold
            LeaveOneGroupOut LeaveOneOut LeavePGroupsOut LeavePOut PredefinedSplit
            RandomizedSearchCV RepeatedKFold RepeatedStratifiedKFold ShuffleSplit
            StratifiedGroupKFold StratifiedKFold StratifiedShuffleSplit TimeSeriesSplit""",
        "sklearn.model_selection._search_successive_halving": """
            HalvingGridSearchCV HalvingRandomSearchCV""",
        "sklearn.multiclass": """
            OneVsOneClassifier OneVsRestClassifier OutputCodeClassifier _ConstantPredictor""",
        "sklearn.multioutput": """
            ClassifierChain MultiOutputClassifier MultiOutputRegressor RegressorChain""",
        "sklearn.naive_bayes": "BernoulliNB CategoricalNB ComplementNB GaussianNB MultinomialNB",
        "sklearn.neighbors": """
            KNeighborsClassifier KNeighborsRegressor KernelDensity LocalOutlierFactor
            NearestCentroid NearestNeighbors RadiusNeighborsClassifier RadiusNeighborsRegressor""",
        "sklearn.neural_network": "MLPClassifier MLPRegressor",
        "sklearn.pipeline": "FeatureUnion Pipeline",
        "sklearn.preprocessing": """
            Binarizer FunctionTransformer KBinsDiscretizer KernelCenterer LabelBinarizer
            LabelEncoder MaxAbsScaler MinMaxScaler MultiLabelBinarizer Normalizer OneHotEncoder
            OrdinalEncoder PolynomialFeatures PowerTransformer QuantileTransformer RobustScaler
            SplineTransformer StandardScaler TargetEncoder""",
        "sklearn.random_projection": "GaussianRandomProjection SparseRandomProjection",
        "sklearn.svm": "LinearSVC LinearSVR NuSVC NuSVR OneClassSVM SVC SVR",
        "sklearn.tree": """
            DecisionTreeClassifier DecisionTreeRegressor ExtraTreeClassifier ExtraTreeRegressor""",
    },
    "attributes": {
        "sklearn.metrics._scorer": "_MultimetricScorer _PassthroughScorer _Scorer",
        "sklearn.model_selection._split": "_CVIterableWrapper",
        "sklearn.neural_network._stochastic_optimizers": "AdamOptimizer SGDOptimizer",
    },
    "mapping": {"sklearn.utils": "Bunch"},
    "tuple": {"sklearn.impute._iterative": "_ImputerTriplet"},
    # A Tree is not listed. It returns only inside its estimator, which checks the data's width.
    "predictor": {"sklearn.ensemble._hist_gradient_boosting.predictor": "TreePredictor"},
    "named": {
        "sklearn.feature_selection": """
            chi2 f_classif f_regression mutual_info_classif mutual_info_regression r_regression""",
        "sklearn.metrics": """
            accuracy_score adjusted_mutual_info_score adjusted_rand_score average_precision_score
            balanced_accuracy_score brier_score_loss cohen_kappa_score explained_variance_score
            f1_score fbeta_score jaccard_score log_loss matthews_corrcoef max_error
            mean_absolute_error mean_absolute_percentage_error mean_gamma_deviance
            mean_pinball_loss mean_poisson_deviance mean_squared_error mean_squared_log_error
            median_absolute_error normalized_mutual_info_score precision_score r2_score
            recall_score roc_auc_score root_mean_squared_error root_mean_squared_log_error
            top_k_accuracy_score v_measure_score""",
        "sklearn.utils": "check_array",
    },
}

# Estimators contain these.
_OTHERS = {
    "named": {
        "builtins": "bool float int object str",
        "numpy": """
            absolute bool_ cbrt cos exp expm1 float16 float32 float64 floating int8 int16 int32
            int64 integer log log10 log1p log2 max mean median min number object_ reciprocal sin
            sqrt square tanh uint8 uint16 uint32 uint64""",
    },
    "slice": {"builtins": "slice"},
    "partial": {"functools": "partial"},
    "masked": {"numpy.ma": "MaskedArray"},
    "generator": {"numpy.random": "Generator RandomState"},
}

ROWS = [
    [form, module, " ".join(names.split())]
    for table in (_SCIPY, _SKLEARN, _OTHERS)
    for form, modules in table.items()
    for module, names in modules.items()
]
FORMS = {f"{module}.{name}": form for form, module, names in ROWS for name in names.split()}
