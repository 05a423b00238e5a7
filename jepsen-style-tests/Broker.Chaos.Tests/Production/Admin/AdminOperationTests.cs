using System.Collections.Concurrent;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Xunit;

namespace Broker.Chaos.Tests.Production.Admin;

[Trait("Tier", "Default")]
[Collection(nameof(ProductionCluster))]
public sealed class AdminOperationTests(ITestOutputHelper output)
{
    private static readonly Func<AdminScenario, Task>[] Independent =
    [
        TopicScenarios.RestoresAsync, QueueScenarios.QueueRestoreAsync, TopicScenarios.TopicsByCliAsync,
        TopicScenarios.TopicsByHttpAsync, TopicScenarios.TopicsByKafkaAsync, QueueScenarios.QueuesByCliAsync,
        QueueScenarios.QueuesByHttpAsync, QueueScenarios.QueuesByOperationAsync, QueueScenarios.ShareGroupsAsync,
        GroupScenarios.GroupsAsync, GroupScenarios.MembersAsync, GroupScenarios.TransactionsAsync,
        SchemaScenarios.SchemasAsync, AccessScenarios.UsersAsync, AccessScenarios.AclsAsync,
        AccessScenarios.QuotasAsync, AccessScenarios.BrokerConfigsAsync, QueuePolicyScenarios.QueuePoliciesAsync,
        QueuePolicyScenarios.ExclusiveConsumerAsync, QueuePolicyScenarios.SingleActiveConsumerAsync,
        TeamScenarios.TeamsAsync, SetupScenarios.SetupFilesAsync, ExchangeScenarios.ExchangesByCliAsync,
        ExchangeScenarios.ExchangesByHttpAsync, ExchangeScenarios.ExchangesByOperationAsync,
        RedriveScenarios.ExchangeRedriveAsync,
        ExchangeScenarios.RabbitClientsAsync, PolicyScenarios.PoliciesAsync, PolicyScenarios.ManagementApiAsync,
        SetupScenarios.MigrationAsync, ProtectionScenarios.ProtectionsAsync, ReplyScenarios.RepliesAsync,
        TraceScenarios.TracesAsync, ConnectionScenarios.ConnectionsAsync, SetupScenarios.OffsetCopyAsync,
        AccessScenarios.AppsAsync, TopicScenarios.BackupPointsAsync,
    ];

    private static readonly Func<AdminScenario, Task>[] Sequential =
    [
        ClusterScenarios.ChecksAsync, CheckpointScenarios.CheckpointIdsAsync,
        ClusterScenarios.BalancerAsync, ClusterScenarios.ReassignmentsAsync,
        ClusterScenarios.MaintenanceAsync, ClusterScenarios.DrainsAsync, ClusterScenarios.DiagnosticsAsync,
        ClusterScenarios.VotersAsync, ClusterScenarios.RollingRestartAsync, ClusterScenarios.UnregisterAsync,
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Every_operation_takes_effect_with_only_its_documented_ACLs()
    {
        Requires.Linux();
        return ProductionCluster.RunAsync(RunAllAsync, Token, Configure);
    }

    // An older level leaves something to finalize, and only the scenarios move replicas and leaders.
    private static void Configure(Node node)
    {
        node.AddSettings(
        [
            new("metadata.founding.level", "13"), new("backup.retained.points", "100"), new("balancer.enable", "false"),
            new("auto.leader.rebalance.enable", "false"), new("http.api.rabbitmq.enable", "true"),
        ]);
    }

    private async Task RunAllAsync(ProductionCluster profile)
    {
        await using BrokerClient root = BrokerClient.Create(profile.Connection);
        AdminCoverage coverage = new();
        await coverage.RequireRoutesAsync(profile, Token);
        ConcurrentQueue<string> failures = [];
        await RunAsync(ClusterScenarios.FinalizeAsync);
        ParallelOptions options = new() { MaxDegreeOfParallelism = 3, CancellationToken = Token };
        await Parallel.ForEachAsync(Independent, options, (scenario, _) => new(RunAsync(scenario)));

        // Fewer replicas make the drains shorter.
        foreach (TopicDescription topic in (await root.Admin.ListTopicsAsync(Token)).Where(IsRestored))
            await root.Admin.DeleteTopicAsync(topic.Name, Token);
        foreach (var scenario in Sequential)
            await RunAsync(scenario);

        await coverage.AddServedApisAsync(profile.Cluster, Token);

        // Brokers write their logs in the background.
        await Record.ExceptionAsync(
            () => AdminScenario.ExpectAsync(false, () => Task.FromResult(coverage.Unaudited(profile.Cluster).Any())));
        string[] problems =
        [
            .. failures, .. coverage.Missing().Select(each => $"No scenario ran {each}."),
            .. coverage.Unaudited(profile.Cluster).Select(each => $"{each} left no audit line; see AuditRules."),
        ];
        Assert.True(problems.Length == 0, string.Join('\n', problems));

        static bool IsRestored(TopicDescription topic) => topic.Name.StartsWith("Restores", StringComparison.Ordinal);

        async Task RunAsync(Func<AdminScenario, Task> scenario)
        {
            string name = scenario.Method.Name[..^"Async".Length];
            Exception? failure = await Record.ExceptionAsync(() => scenario(new(name, profile, root, coverage)));
            output.WriteLine($"{DateTime.UtcNow:T} {name}: {failure?.Message ?? "passed"}");
            if (failure is not null)
                failures.Enqueue($"{name}: {failure}");
        }
    }
}
