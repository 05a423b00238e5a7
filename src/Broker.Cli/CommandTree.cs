using System.CommandLine;
using System.CommandLine.Help;
using Broker.Cli.Commands.Access;
using Broker.Cli.Commands.Apps;
using Broker.Cli.Commands.Backups;
using Broker.Cli.Commands.Bundles;
using Broker.Cli.Commands.Chaos;
using Broker.Cli.Commands.Cluster;
using Broker.Cli.Commands.Connections;
using Broker.Cli.Commands.Deploy;
using Broker.Cli.Commands.Dev;
using Broker.Cli.Commands.Exchanges;
using Broker.Cli.Commands.Groups;
using Broker.Cli.Commands.Logs;
using Broker.Cli.Commands.Migration;
using Broker.Cli.Commands.Perf;
using Broker.Cli.Commands.Protections;
using Broker.Cli.Commands.Queues;
using Broker.Cli.Commands.Records;
using Broker.Cli.Commands.Serving;
using Broker.Cli.Commands.Setup;
using Broker.Cli.Commands.Sites;
using Broker.Cli.Commands.Subjects;
using Broker.Cli.Commands.Teams;
using Broker.Cli.Commands.Topics;
using Broker.Cli.Commands.Transactions;
using Broker.Cli.Help;

namespace Broker.Cli;

/// <summary>All commands of the executable, by task.</summary>
internal static class CommandTree
{
    public static RootCommand Create()
    {
        RootCommand root = new(
            "A distributed message broker that speaks the Kafka wire protocol, and its command-line tools.");
        HelpSection[] sections =
        [
            new("Everyday commands", Everyday()),
            new("Routing, schemas and transactions", Messaging()),
            new("Test failover and speed", Testing()),
            new("Deploy and operate", Operations()),
            new("Access and limits", Access()),
            new("Backup and recovery", Recovery()),
            new("Diagnostics and help", Support()),
        ];
        foreach (Command command in sections.SelectMany(section => section.Commands))
            root.Subcommands.Add(command);
        root.Options.OfType<HelpOption>().Single().Action = new HelpPrinter(sections);
        return root;
    }

    private static Command[] Everyday() =>
    [
        new DevCommand(),
        new Command("topic", "Create, list, describe, alter and delete topics, and delete their oldest records")
        {
            new CreateTopicCommand(),
            new ListTopicsCommand(),
            new DescribeTopicCommand(),
            new AlterTopicCommand(),
            new AddPartitionsCommand(),
            new SetReplicationFactorCommand(),
            new DeleteTopicCommand(),
            new DeleteRecordsCommand(),
            new RestoreTopicCommand(),
            new ListRestoresCommand(),
            new AcceptStateLossCommand(),
        },
        new ProduceCommand(),
        new ConsumeCommand(),
        new QueueCommand(),
        new Command("group", "List, describe and delete consumer groups, show their lag, and reset offsets")
        {
            new ListGroupsCommand(),
            new DescribeGroupCommand(),
            new DeleteGroupCommand(),
            new ResetGroupCommand(),
            new DeleteOffsetsCommand(),
            new ConfigureGroupCommand(),
        },
        new TraceCommand(),
        new ApplyCommand(),
        new ExportCommand(),
    ];

    private static Command[] Messaging() =>
    [
        ExchangeCommands.Exchange(),
        ExchangeCommands.VirtualHost(),
        ExchangeCommands.Policy(),
        SchemaCommand.Group(),
        new Command("transaction", "List, describe and abort transactions, and find hanging ones")
        {
            new ListTransactionsCommand(),
            new DescribeTransactionCommand(),
            new AbortTransactionCommand(),
        },
    ];

    private static Command[] Testing() =>
    [
        new ChaosCommand(),
        PerfCommand.Group(),
    ];

    private static Command[] Operations() =>
    [
        DeployCommand.Group(),
        new ServeCommand(),
        new Command("config", "Validate a broker's configuration") { new CheckConfigCommand() },
        new Command("cluster", "Inspect the cluster, reassign replicas, change voters and configs, finalize upgrades")
        {
            new ClusterStatusCommand(),
            new ClusterHealthCommand(),
            new CanStopCommand(),
            new RaftCommand(),
            new ReassignCommand(),
            new ReassignmentsCommand(),
            new DecommissionCommand(),
            new RebalanceCommand(),
            new BalancerCommand(),
            new MaintenanceCommand(),
            new VotersCommand(),
            new UnregisterCommand(),
            new ConfigCommand(),
            new LogLevelCommand(),
            new FeaturesCommand(),
            new FinalizeCommand(),
        },
        new Command("connection", "List and close the connections of Kafka, AMQP and HTTP clients")
        {
            new ListConnectionsCommand(),
            new CloseConnectionCommand(),
        },
        MigrateCommand.Group(),
    ];

    private static Command[] Access() =>
    [
        new Command("app", "Onboard applications, and rotate their passwords")
        {
            new AddAppCommand(),
            new DescribeAppCommand(),
            new RotateAppCommand(),
            new RemoveAppCommand(),
        },
        new Command("user", "Manage users and their passwords")
        {
            new ListUsersCommand(),
            new ChangeUserCommand(sets: true),
            new ChangeUserCommand(sets: false),
        },
        new Command("acl", "Manage ACLs and role memberships")
        {
            new ListAclsCommand(),
            new ChangeAclsCommand(adds: true),
            new ChangeAclsCommand(adds: false),
        },
        new Command("quota", "Manage client quotas")
        {
            new ListQuotasCommand(),
            new ChangeQuotasCommand(sets: true),
            new ChangeQuotasCommand(sets: false),
        },
        new TeamCommand(),
        new Command("protection", "Protect topics and queues against commands that would discard their data")
        {
            new ListProtectionsCommand(),
            new ChangeProtectionCommand(adds: true),
            new ChangeProtectionCommand(adds: false),
        },
        new Command("tls", "Create certificates") { new CreateCertificatesCommand() },
    ];

    private static Command[] Recovery() =>
    [
        new Command("backup", "Create, list, verify, pin and delete backup points")
        {
            new CreateBackupCommand(),
            new ListBackupsCommand(),
            new VerifyBackupCommand(),
            new PinBackupCommand(pins: true),
            new PinBackupCommand(pins: false),
            new PruneBackupsCommand(),
        },
        new RestoreCommand(),
        new RecoverCommand(),
        SiteCommand.Group(),
        new Command("remote-storage", "Manage the ownership of the object store") { new ClaimRemoteStorageCommand() },
    ];

    private static Command[] Support() =>
    [
        new RunbookCommand(),
        new Command("debug", "Collect diagnostics") { new DebugBundleCommand() },
        new Command("log", "Inspect the data directories of stopped brokers")
        {
            new DumpLogCommand(),
            new VerifyLogCommand(),
        },
        new CompletionCommand(),
    ];
}
