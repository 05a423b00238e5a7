namespace Broker.TestRunner.Checkouts;

internal enum SuiteKind
{
    /// <summary>Uses no timers, so it can run on the CPU time that the others leave.</summary>
    Deterministic,

    /// <summary>Runs brokers and clients in its own process, in real time.</summary>
    InProcess,

    /// <summary>Starts the executable.</summary>
    Processes,
}

/// <summary>A project that references xunit.</summary>
/// <param name="Project">The path of its project file, from the root.</param>
internal sealed record Suite(string Project)
{
    public const string Interop = "Interop";
    public const string Mutants = "Mutants";

    /// <summary>Long suites start first, so that short ones fill the end of a run.</summary>
    private static readonly string[] LongestFirst =
    [
        Interop, "Chaos", "Cli", "Browser", "Aspire", "Simulation", Mutants, "Server", "MetadataQuorum", "Replication",
    ];

    /// <summary>Such as Broker.Raft.Tests, which is also its namespace.</summary>
    public string FullName => Path.GetFileNameWithoutExtension(Project);

    /// <summary>Such as Raft.</summary>
    public string Name => FullName.Replace("Broker.", "", StringComparison.Ordinal)
        .Replace(".Tests", "", StringComparison.Ordinal);

    public string Folder => Project[..(Project.LastIndexOf('/') + 1)];

    public string OutputFolder => $"{Folder}bin/Release/net10.0";

    public SuiteKind Kind => Name switch
    {
        Interop or "Chaos" or "Cli" or "Browser" or "Aspire" => SuiteKind.Processes,
        Mutants or "Simulation" or "Storage" or "Raft" or "Protocol" or "Schemas" or "Metadata" or "Model"
            or "Generators" or "Tidy" => SuiteKind.Deterministic,
        _ => SuiteKind.InProcess,
    };

    /// <summary>Whether <c>--quick</c> runs it.</summary>
    public bool HasUnitTests => Kind != SuiteKind.Processes && Name is not ("Simulation" or Mutants);

    /// <summary>Whether it runs enough of the broker's code to gain from ReadyToRun assemblies.</summary>
    public bool IsPrecompiled => Kind != SuiteKind.Deterministic || Name == "Simulation";

    /// <summary>Whether it starts the executable in <c>BROKER_EXECUTABLE</c>, and not always the JIT build.</summary>
    public bool CanRunNative => Name is Interop or "Chaos" or "Cli" or "Browser";

    /// <summary>False for a suite that starts processes, if none of its tests has the trait Tier=Full.</summary>
    public bool HasFullTier { get; init; } = true;

    public static List<Suite> FindAll(Checkout checkout) =>
    [
        .. from top in new[] { "tests", "jepsen-style-tests" }.Select(checkout.PathOf).Where(Directory.Exists)
           from project in Directory.GetDirectories(top).SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
           where File.ReadAllText(project).Contains("\"xunit.v3\"", StringComparison.Ordinal)
           let suite = new Suite(Path.GetRelativePath(checkout.Root, project))
           orderby (uint)Array.IndexOf(LongestFirst, suite.Name), suite.FullName
           select suite with { HasFullTier = suite.Kind != SuiteKind.Processes || MentionsFullTier(project) },
    ];

    public bool IsNamed(string name) => name == Name || name == FullName || $"Broker.{name}" == FullName;

    private static bool MentionsFullTier(string project) =>
        Directory.EnumerateFiles(Path.GetDirectoryName(project)!, "*.cs", SearchOption.AllDirectories)
            .Any(file => File.ReadAllText(file).Contains("\"Full\")", StringComparison.Ordinal));
}
