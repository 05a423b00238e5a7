using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Planning;
using Broker.TestRunner.Running;

namespace Broker.TestRunner.Jobs;

/// <summary>
/// Every job. A suite that is not listed here is one job, and a test that no prefix matches belongs to its suite's job
/// without prefixes. Split a job when <c>scripts/test --due --list</c> reports that it is too long.
/// </summary>
internal static class JobCatalog
{
    public const string FileName = "tests/Broker.TestRunner/Jobs/JobCatalog.cs";

    private const string Consensus = "src/Broker.Raft/ src/Broker.Replication/ src/Broker.Metadata src/Broker.Storage/";
    private const string Protocol = "src/Broker.Protocol/ src/Broker.Generators/";
    private const string Server = $"src/Broker.Server/ src/Broker.Model/ {Protocol} {Consensus}";
    private const string Cli = "src/Broker.Cli/ src/Broker.Workflows/";
    private const string Aspire = "src/Broker.Aspire.Hosting/ src/Broker.Client.Aspire/";

    /// <summary>What the suites test that are not named after a project.</summary>
    private static readonly Dictionary<string, string> Subjects = new()
    {
        [Suite.Interop] = $"{Server} {Cli} src/Broker.Tiering/ src/Broker.Templates/ scripts/package",
        ["Chaos"] = $"src/Broker.Chaos/ jepsen-style-tests/ {Consensus}",
        ["Cli"] = Cli,
        ["Browser"] = "src/Broker.HttpApi/",
        ["Aspire"] = Aspire,
        ["Simulation"] = $"{Server} src/Broker.Tiering/ src/Broker.Workflows/ tests/Broker.Simulation/",
        [Suite.Mutants] = $"{Server} src/Broker.Tiering/",
        ["Samples"] = "docs/samples/",
        ["Documented"] = "src/ CHANGELOG.md docs/reference/",
        ["TestRunner"] = "tests/Broker.TestRunner/",
        ["Tidy"] = "",
    };

    private static readonly Entry[] Interop =
    [
        Default("upgrade", "UpgradeTests. Upgrades.UnfinalizedReleaseTests.") with
        {
            IsAlwaysInGate = true,
            Needs = [Steps.Release("1.4.0")],
        },
        Default("stored-data", "StoredData.") with { IsAlwaysInGate = true },
        // The .NET tool is the JIT build, so one cluster runs on that.
        Default("jit", "Installation.PortableIoTests.") with { IsAlwaysInGate = true, IsRepeat = true, UsesJit = true },
        // The matrix and the silent host test run all stock clients at once.
        Default("matrix", "Compatibility.CompatibilityTests.") with
        {
            Lane = Lane.Alone,
            GateOn = $"{Protocol} src/Broker.Server/Handlers/ docs/reference/compatibility.md",
        },
        Default("links", "Links. MinorityTests.") with { GateOn = Consensus },
        Default("default", "") with
        {
            Parts = 2,
            GateOn = "src/ scripts/ cluster-configs/ docs/reference/metrics.md",
        },
        Default("manual-blocks", "Manual.") with { GateOn = "README.md docs/" },
        Manual("backup", "Manual.BackupPageTests. Manual.SitePageTests."),
        Manual("cluster", "Manual.ClusterPageTests. Manual.AccessPageTests. Manual.MigrationPageTests."),
        Manual("chaos", "Manual.ChaosPageTests."),
        Manual("guides", "Manual."),
        new("upgrade-faults", "Upgrades.") { Needs = [Steps.Release("1.4.0")] },
        new("upgrade-old", "Upgrades.OldReleaseTests.") { Needs = [Steps.Release("1.3.0")] },
        new("matrix-kills", "Compatibility.") { Lane = Lane.Alone, Reads = ["docs/reference/compatibility.md"] },
        new("silent-host", "Links.SilentHostTests.")
        {
            Lane = Lane.Alone,
            Reads = ["docs/develop/client-timeouts.md"],
        },
        new("dropped-packets", "Links.DroppedPacketTests.") { Parts = 4 },
        new("blocked-dials", "Links.BlockedDialTests.") { Parts = 4 },
        new("random-links", "Links.RandomLinkTests.") { SearchSeconds = 240 },
        new("split", "Links.SplitClusterTests."),
        new("distant", "Links.DistantClusterTests."),
        new("amqp", "AmqpTests. Rabbit.") { GateOn = "src/Broker.Amqp/" },
        new("rabbit-management", "Rabbit.Management."),
        new("rabbit-move", "Rabbit.Moving.")
        {
            SearchSeconds = 150,
            GateOn = "src/Broker.Workflows/Migration/RabbitMq/",
        },
        new("schemas", "SchemaRegistryTests.")
        {
            GateOn = "src/Broker.Schema src/Broker.Client.SchemaRegistry",
        },
        new("coordinators", "Coordinated."),
        new("balancer", "BalancerTests."),
        new("moves", "DrainTests. ReassignmentTests. RebuildTests."),
        new("disks", "HealingTests. SickBrokerTests. ReadOnlyDiskTests. CopiedDirectoryTests."),
        new("heap", "HeapLimitTests. FullHeapTests."),
        new("kills", "ChaosTests. Logs."),
        new("restore", "RestoreTests. Hosts.BackupTests."),
        new("sites", "Sites."),
        new("hosts", "Hosts."),
        Deploy("guide", "Hosts.Deploying.DeploymentTests."),
        Deploy("rotation", "Hosts.Deploying.RotationTests.") with
        {
            GateOn = $"{Cli} src/Broker.Client/ src/Broker.Server/ src/Broker.Protocol/Security/",
        },
        Deploy("faults", "Hosts.Deploying."),
        // The virtual machine is emulated, and needs both cores.
        Deploy("systemd", "Hosts.Deploying.SystemdTests.") with { Parts = 2, Lane = Lane.Alone },
        new("helm", "Hosts.HelmChartTests.") { Parts = 2, Lane = Lane.Alone },
        new("image", "Installation.ImageTests.") { GateOn = "scripts/lib/package/ cluster-configs/docker/" },
        new("packages-image", "Installation.ImageTests.") { IsRepeat = true, Needs = [Steps.Packages] },
        new("packages", "Installation.PackageTests.") { Needs = [Steps.Packages] },
        new("packages-aspire", "Installation.PackageTests.An_aspire") { Needs = [Steps.Packages] },
        new("packages-clone", "Installation.PackageTests.A_clone"),
        new("templates", "Installation.TemplateTests.") { Parts = 2, Needs = [Steps.Packages] },
        new("platforms", "Platforms.") { Parts = 2, Needs = [Steps.Packages] },
    ];

    private static readonly Entry[] Chaos =
    [
        Default("default", "") with
        {
            GateOn = "src/Broker.Chaos/ jepsen-style-tests/ scripts/chaos docs/samples/Invoicing/ "
                + "docs/reference/settings.md",
        },
        // The short soak's logins time out beside a job that saturates the CPUs, such as the next one.
        Default("production", "Production. Soak.") with
        {
            Lane = Lane.Alone,
            GateOn = $"{Server} src/Broker.Client/ src/Broker.HttpApi/ src/Broker.Amqp/ jepsen-style-tests/",
        },
        Default("short-stress", "Production.Stress.") with
        {
            GateOn = "src/Broker.Client/ src/Broker.Cli/Broker.Cli.csproj",
        },
        new("stress", "Production.Stress.") { RepeatsDefaultTier = true, Lane = Lane.Alone },
        // Its TLS handshakes time out beside a job with several clusters.
        new("soak", "Soak.") { Needs = [Steps.Release("1.4.0")], Lane = Lane.Alone },
        new("runs", "Runs.") { Parts = 2 },
        new("availability", "Commands.AvailabilityCommandTests.") { Parts = 3 },
        new("production-sites", "Production.Sites."),
        new("detection", "Detection.") { Parts = 10 },
        new("histories", "Checkers.LargeHistoryTests.") { Parts = 7, Lane = Lane.Background },
        // With --secure, every probe makes new TLS connections, whose handshakes time out on a fraction of a core.
        new("sites", "Commands.SiteCommandTests.") { Lane = Lane.Alone },
        new("secure", "Commands.LocalCommandTests.Without_topics Commands.LocalCommandTests.A_worker_that_creates")
        {
            Lane = Lane.Alone,
        },
        new("broken-broker", "Commands.VerifyCommandTests.A_broker_that_acknowledges"),
        new("") { Parts = 3 },
    ];

    private static readonly Dictionary<string, Entry[]> BySuite = new()
    {
        [Suite.Interop] = Interop,
        ["Chaos"] = Chaos,
        ["Cli"] =
        [
            // These compare all of the product with the manual.
            Default(
                "manual",
                "Reference. VersionTests. Setup.Files. Commands.Serving.RunbookTests. Deployment. "
                + "Commands.Cluster.RunbookCommandTests.") with
            {
                GateOn = "src/ docs/ cluster-configs/ README.md CHANGELOG.md",
            },
            Default("default", "") with
            {
                Parts = 3,
                GateOn = $"{Cli} src/Broker.Client/ src/Broker.Server/Admin/ cluster-configs/setup/ "
                    + "src/Broker.Server/Queues/Admin/ src/Broker.Server/Exchanges/Admin/ "
                    + "docs/operate/setup-files.md docs/migrate/",
            },
        ],
        ["Browser"] =
            [Default("default", "") with { GateOn = "src/Broker.HttpApi/ src/Broker.Server/" }, new("") { Parts = 2 }],
        ["Aspire"] = [Default("default", "") with { GateOn = Aspire }],
        // A mutant's test must do the same again without the mutation, so it runs no new seeds.
        [Suite.Mutants] =
        [
            Default("default", "") with { GateOn = "tests/Broker.Mutants/" },
            new("all") { Parts = 6, SearchSeconds = null },
        ],
        ["Simulation"] =
        [
            new("clusters", "Worlds.Clusters.ClusterSeedTests.") { SearchSeconds = 15 },
            new("disasters", "Worlds.DisasterWorldTests.") { SearchSeconds = 90 },
            new("discards", "Worlds.Discards.") { SearchSeconds = 120 },
            new("liveness", "Worlds.Clusters.LivenessTests.") { SearchSeconds = 10 },
            new("operator", "Worlds.Clusters.OperatorWorldTests.") { SearchSeconds = 90 },
            new("replicas", "Worlds.Replicas.") { SearchSeconds = 3 },
            new("rules", "Worlds.Clusters.RuleWorldTests.") { SearchSeconds = 120 },
            new("sites", "Worlds.SiteWorldTests.") { SearchSeconds = 120 },
            new("workflows", "Workflows.") { SearchSeconds = 30 },
            new("") { Parts = 3, SearchSeconds = 5 },
        ],
        ["Server"] =
        [
            new("threads", "Threads."),
            new("stuck-groups", "Queues.State.StuckGroupTests.") { Parts = 2, Lane = Lane.Background },
            new("") { Parts = 2, Reads = ["cluster-configs/", "docs/reference/"] },
        ],
        // An interleaving test takes two minutes without progress for a hang, so it must not be starved.
        ["Storage"] = [new("threads", "Threads.") { Lane = Lane.Foreground }, new("") { Parts = 2 }],
        ["MetadataQuorum"] = [new("search", "QuorumSearchTests.") { SearchSeconds = 240 }],
        ["Raft"] = [new("") { SearchSeconds = 10 }],
    };

    private static readonly Job[] Commands =
    [
        new("docs")
        {
            Command = "scripts/docs",
            Lane = Lane.Background,
            Gate = GateRule.IfChanged,
            Covers =
            [
                "docs/", "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "scripts/docs",
                "scripts/lib/docs/", "src/Broker.Client", "src/Broker.Testing/", "src/Broker.Model/",
                "src/Broker.Protocol/", "src/Broker.Aspire.Hosting/",
            ],
        },
    ];

    public static List<Job> Create(IReadOnlyList<Suite> suites) =>
    [
        .. suites.SelectMany(suite =>
            SuiteJobs.Of(suite, BySuite.GetValueOrDefault(suite.Name, []), Subjects.GetValueOrDefault(suite.Name))),
        .. Commands,
    ];

    private static Entry Default(string name, string prefixes) => new(name, prefixes) { Tier = Tier.Default };

    /// <summary>Procedures that run the shell blocks of the pages.</summary>
    private static Entry Manual(string name, string prefixes) =>
        new($"manual-{name}", prefixes) { Reads = ["README.md", "docs/"] };

    private static Entry Deploy(string name, string prefixes) => new($"deploy-{name}", prefixes)
    {
        Reads = ["README.md", "docs/operate/deployment.md", "docs/operate/security.md", "cluster-configs/"],
    };
}
