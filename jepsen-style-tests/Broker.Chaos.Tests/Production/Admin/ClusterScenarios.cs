using System.IO.Compression;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Moving;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Admin.Replicas;
using Broker.Protocol.Messages;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

/// <summary>These affect the whole cluster, so they run one at a time.</summary>
internal static class ClusterScenarios
{
    private static readonly BrokerId Last = new(ProductionCluster.Brokers);
    private static readonly Grant SeesTopics = Topic("*", Describe);

    public static async Task FinalizeAsync(AdminScenario run)
    {
        var before = await run.Root.Features.DescribeAsync(Token);
        Assert.NotEqual(before.SupportedByAll, before.Level);
        await run.CliAsync("cluster finalize", Cluster(Alter));
        await ExpectAsync(before.SupportedByAll, async () => (await run.Root.Features.DescribeAsync(Token)).Level);
    }

    public static async Task BalancerAsync(AdminScenario run)
    {
        await run.CliAsync("cluster balancer enable", Cluster(Describe, AlterConfigs));
        await run.CliAsync("cluster balancer pause", Cluster(Describe, AlterConfigs));
        await ExpectAsync(BalancerState.Paused, StateAsync);
        await run.CliAsync("cluster balancer resume", Cluster(Describe, AlterConfigs));
        await ExpectAsync(false, async () => await StateAsync() is BalancerState.Paused);
        await run.HttpAsync("PATCH balancer", new { paused = true }, Cluster(Describe, AlterConfigs));
        await ExpectAsync(BalancerState.Paused, StateAsync);
        await run.Root.Balancer.ResumeAsync(Token);
        await run.CliAsync("cluster balancer disable", Cluster(Describe, AlterConfigs));
        await ExpectAsync(BalancerState.Disabled, StateAsync);

        async Task<BalancerState> StateAsync() => (await run.Root.Balancer.DescribeAsync(Token)).State;
    }

    public static async Task ChecksAsync(AdminScenario run)
    {
        await run.CreateFilledTopicAsync();
        Assert.Null(await run.Profile.Cluster.FindMissingAsync(Token));
        await ExpectAsync("", async () =>
            string.Join('\n', (await run.RunAsync(HealthOperations.Check, new(), Cluster(Describe))).Problems));
        await ExpectAsync(0, () => CountBlockersAsync(Last));
        Assert.NotEqual(0, await CountBlockersAsync(new(1), new(2)));
        await ExpectAsync(0, async () =>
            (await run.RunAsync(HealthOperations.ListUnconfirmedBrokers, new())).Brokers.Count);
        var links = await run.RunAsync(HealthOperations.DescribeLinks, new(), Cluster(Describe));
        Assert.Equal(ProductionCluster.Brokers, links.DistinctBy(link => link.From).Count());
        ReplicasResponse found = await run.RunAsync(
            HealthOperations.DescribeReplicas, new([run.First]), Cluster(Describe), Topic(run.Name, Describe));
        Assert.Equal(3, found.Replicas.Count);

        async Task<int> CountBlockersAsync(params BrokerId[] brokers) =>
            (await run.RunAsync(HealthOperations.CanStop, new(brokers), Cluster(Describe))).Blockers.Count;
    }

    public static async Task ReassignmentsAsync(AdminScenario run)
    {
        string name = run.Name;
        Grant[] grants = [Cluster(Alter), Topic(name, Describe)];
        await run.CreateFilledTopicAsync();
        await run.CliAsync($"cluster reassign {name}-0 --replicas 5,1,3", grants);
        await ExpectPlacementAsync("5,1,3", pins: 1);
        await run.HttpAsync($"DELETE balancer/pins/{name}", null, grants);
        await ExpectPlacementAsync("5,1,3", pins: 0);
        await run.HttpAsync($"PUT reassignments/{name}/0", new { replicas = new[] { 2, 1, 5 } }, grants);
        await ExpectPlacementAsync("2,1,5", pins: 1);
        await run.CliAsync($"cluster balancer unpin {name}", grants);
        await ExpectPlacementAsync("2,1,5", pins: 0);
        Assert.Null(await run.Profile.Cluster.FindMissingAsync(Token));
        await run.SdkAsync(sdk => sdk.Partitions.ElectPreferredLeadersAsync([run.First], Token), grants);
        await ExpectAsync(2, async () => (await DescribeAsync()).Leader.Value);

        // The throttle keeps the next move in progress until it is cancelled.
        await using Producer producer = run.Root.CreateProducer();
        for (int i = 0; i < 4; i++)
            await producer.SendAsync(new() { Topic = name, Partition = 0, Value = new byte[600_000] }, Token);
        await run.Root.BrokerConfigs.AlterAsync(null, Config("follower.replication.throttled.rate", "1"), [], Token);
        await ThrottleAsync("0:4");
        await run.HttpAsync($"PUT reassignments/{name}/0", new { replicas = new[] { 2, 1, 4 } }, grants);
        await run.HttpAsync($"DELETE reassignments/{name}/0", null, grants);
        await ExpectAsync("2,1,5", ReplicasAsync);
        await ThrottleAsync("");

        await run.CliAsync($"topic set-replication-factor {name} 4", Cluster(Alter, DescribeConfigs), SeesTopics);
        await ExpectFactorAsync(4);
        await run.HttpAsync($"PUT topics/{name}/replication", new { replicationFactor = 5 }, grants);
        await ExpectFactorAsync(5);
        await AssignDirectoryAsync(run);
        await run.RunAsync(ReplicationOperations.Set, new(name, 3), grants);
        await ExpectFactorAsync(3);

        Task ExpectFactorAsync(int factor) => ExpectAsync((0, factor), async () => (
            (await run.RunAsync(ReplicationOperations.Describe, new(name), grants)).Moves.Count,
            (await DescribeAsync()).InSync.Count));

        Task<PartitionDescription> DescribeAsync() => run.Root.Admin.DescribePartitionAsync(run.First, Token);

        async Task<string> ReplicasAsync() => string.Join(',', (await DescribeAsync()).Replicas);

        Task ExpectPlacementAsync(string replicas, int pins) => ExpectAsync((replicas, pins), async () =>
            (await ReplicasAsync(), (await run.Root.Balancer.PreviewAsync(Token)).PinnedPartitions));

        Task ThrottleAsync(string replicas) => run.Root.Configs.AlterAsync(
            ConfigResourceType.Topic, name, Config("follower.replication.throttled.replicas", replicas), Token);
    }

    public static async Task MaintenanceAsync(AdminScenario run)
    {
        await run.CliAsync($"cluster maintenance {Last}", Cluster(AlterConfigs), SeesTopics);
        await ExpectAsync(true, async () => await LastAsync(run) is { IsInMaintenance: true, Leaders: 0 });
        foreach (string method in new[] { "DELETE", "PUT", "DELETE" })
        {
            await run.HttpAsync($"{method} brokers/{Last}/maintenance", null, Cluster(AlterConfigs));
            await ExpectAsync(method == "PUT", async () => (await LastAsync(run)).IsInMaintenance);
        }
    }

    public static async Task DrainsAsync(AdminScenario run)
    {
        Assert.NotEqual(0, (await StatusAsync()).ReplicasLeft);
        await run.RunAsync(DrainOperations.Start, new(Last), Cluster(Alter, AlterConfigs));
        Assert.True((await StatusAsync()).IsStarted);
        await run.HttpAsync($"DELETE brokers/{Last}/drain", null, Cluster(AlterConfigs));
        Assert.False((await StatusAsync()).IsStarted);
        await run.HttpAsync($"PUT brokers/{Last}/drain", null, Cluster(Alter, AlterConfigs));
        await ExpectAsync(0, async () => (await LastAsync(run)).Replicas);
        await run.RunAsync(DrainOperations.Cancel, new(Last), Cluster(AlterConfigs));
        Assert.False((await StatusAsync()).IsStarted);

        await ExpectAsync(0, async () => (await run.Root.Admin.ListReassignmentsAsync(Token)).Count);
        await run.CliAsync("cluster rebalance", Cluster(Alter, DescribeConfigs), SeesTopics);
        Assert.NotEqual(0, (await StatusAsync()).ReplicasLeft);
        await run.CliAsync($"cluster decommission {Last}", Cluster(Alter, AlterConfigs));
        Assert.Equal(0, (await StatusAsync()).ReplicasLeft);

        Task<DrainStatus> StatusAsync() => run.RunAsync(DrainOperations.Describe, new(Last), Cluster(Describe));
    }

    public static async Task VotersAsync(AdminScenario run)
    {
        (string, string)[] changes = [("replace 3 4", "1,2,4"), ("add 3", "1,2,3,4"), ("remove 4", "1,2,3")];
        foreach ((string change, string voters) in changes)
        {
            await run.CliAsync($"cluster voters {change}", Cluster(Alter));
            await ExpectAsync(voters, async () => string.Join(
                ',', (await run.Root.Quorum.DescribeAsync(Token)).Voters.Select(voter => voter.Broker.Value).Order()));
        }
    }

    public static async Task DiagnosticsAsync(AdminScenario run)
    {
        Grant grant = Cluster(Describe, DescribeConfigs);
        BrokerId entry = new((await run.FindEntryAsync()).Id);
        DiagnosticsResponse found = await run.RunAsync(HealthOperations.DescribeDiagnostics, new(entry), grant);
        Assert.Contains("sasl.bootstrap.password", found.Configs);
        Assert.DoesNotContain(run.Profile.Connection.Sasl!.Password!, found.Configs);

        string file = Path.Combine(run.Profile.Folder, "bundle.zip");
        await run.CliAsync($"debug bundle --output {file}", grant);
        using ZipArchive bundle = ZipFile.OpenRead(file);
        using StreamReader missing = new(bundle.Entries.Single(each => each.Name == "missing.txt").Open());
        Assert.Equal("", (await missing.ReadToEndAsync(Token)).Trim());
    }

    public static async Task RollingRestartAsync(AdminScenario run)
    {
        await run.Coverage.AddServedApisAsync(run.Profile.Cluster, Token);
        string request = Path.Combine(run.Profile.Folder, "restart-");
        Task<string> command = run.CliAsync(
            $"deploy restart --brokers 4 -- touch {request}{{id}}", Cluster(Describe, DescribeConfigs));
        await ExpectAsync(true, () => Task.FromResult(command.IsCompleted || File.Exists($"{request}4")));
        await run.Profile.Cluster[4].StopAsync();
        await run.Profile.Cluster[4].StartAsync();
        Assert.Contains("Restarted 1 broker.", await command);
    }

    /// <summary>Follows <see cref="DrainsAsync"/>, which empties the last broker.</summary>
    public static async Task UnregisterAsync(AdminScenario run)
    {
        await run.Coverage.AddServedApisAsync(run.Profile.Cluster, Token);
        await run.Profile.Cluster[Last.Value].StopAsync();
        await ExpectAsync(false, async () => (await LastAsync(run)).IsAlive);
        await run.CliAsync($"cluster unregister {Last}", Cluster(Alter));
        await ExpectAsync(
            ProductionCluster.Brokers - 1, async () => (await run.Root.Balancer.PreviewAsync(Token)).Brokers.Count);
    }

    private static async Task<BalancerBroker> LastAsync(AdminScenario run) =>
        (await run.Root.Balancer.PreviewAsync(Token)).Brokers.Single(broker => broker.Id == Last);

    // Every broker has a replica. One client sends both requests, because each broker has another directory.
    private static Task AssignDirectoryAsync(AdminScenario run) => run.SdkAsync(
        async client =>
        {
            AlterReplicaLogDirsRequest request = new();
            var directory = request.Dirs.Add();
            directory.Path = (await SendAsync(client, new DescribeLogDirsRequest())).Results[0].LogDir;
            directory.Topics.Add(new() { Name = run.Name, Partitions = { 0 } });
            Assert.Equal(ErrorCode.None, (await SendAsync(client, request)).Results[0].Partitions[0].ErrorCode);
        },
        Cluster(Alter));
}
