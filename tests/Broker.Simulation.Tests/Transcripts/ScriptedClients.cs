using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Simulation.Clients;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Worlds.Clusters;
using static Broker.Simulation.Tests.Transcripts.ScriptedCluster;

namespace Broker.Simulation.Tests.Transcripts;

/// <summary>The commands of a transcript that use the cluster. Each data command runs a new client.</summary>
internal sealed class ScriptedClients(ClusterWorld world)
{
    private const string TimedOut = "timed out";

    /// <summary>What docs/start/availability.md promises.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan AdminTimeout = TimeSpan.FromSeconds(10);

    public static string ListOf<T>(IEnumerable<T> items) =>
        string.Join(',', items.Order()) is { Length: > 0 } list ? list : "none";

    public string Run(string[] command) => command switch
    {
        ["create", var name, "on", var ids] => Create(new(name, NewId(), -1, -1, [new(0, [.. IdsOf(ids)])], [])),
        ["create", var name, "with", var count, "unreplicated", "partitions"] =>
            Create(new(name, NewId(), IdsOf(count)[0].Value, 1, [], [])),
        ["delete", var name] => Delete(TopicOf(name)),
        ["move", var name, "to", var ids] => Move(TopicOf(name), [.. IdsOf(ids)]),
        ["maintenance", var id, var state] => SetMaintenance(IdsOf(id)[0], state == "on"),
        ["grant", var user] => ChangeAccess(new([AclOf(user)], [], [])),
        ["revoke", var user] => ChangeAccess(new([], [AclOf(user)], [])),
        ["write", var name, "via", var id] => Write(TopicOf(name).Partitions[0], IdsOf(id)[0]),
        ["read", var name, "via", var id] => Read(TopicOf(name).Partitions[0], IdsOf(id)[0]),
        ["metadata", "via", var id] => Describe(IdsOf(id)[0]),
        ["users", "on", var id] =>
            ListOf(world.Seat(IdsOf(id)[0]).Cluster!.Image.Access.Acls.Select(acl => acl.Principal)),
        _ => throw new FormatException($"unknown command: {string.Join(' ', command)}"),
    };

    private static AclBinding AclOf(string user) =>
        new($"User:{user}", AclOperation.Read, AclResourceType.Topic, "secrets");

    private static string OutcomeOf(ControllerFault fault) => fault == ControllerFault.None ? "ok" : $"{fault}";

    private TopicId NewId() => TopicId.New(world.Queue.Random);

    private TopicLedger TopicOf(string name) => world.Workload.Topics.Last(topic => topic.Name == name);

    private string Create(TopicWish spec) => Administer(async controller =>
    {
        TopicAnswer result = (await controller.CreateTopicsAsync([spec], false, AdminTimeout, default))[0];
        if (world.Metadata.Image.FindTopic(spec.Name) is { } topic)
        {
            var ledger = new TopicLedger(spec.Name, topic.Id, topic.Partitions[0].Replicas.Length, minInSync: 1);
            ledger.Grow(topic.Partitions.Count);
            world.Workload.Adopt(ledger);
        }

        return result.Fault;
    });

    private string Delete(TopicLedger topic) => Administer(async controller =>
    {
        (topic.IsGoing, topic.IsGone) = (true, true);
        return (await controller.DeleteTopicsAsync([topic.Id], AdminTimeout, default))[0].Fault;
    });

    private string Move(TopicLedger topic, ImmutableArray<BrokerId> target)
    {
        string outcome = Administer(async controller =>
            (await controller.ReassignAsync([new(topic.Name, 0, target)], AdminTimeout, default))[0].Fault);
        return world.RunUntil(Deadline, () => world.Metadata.Image.Totals.Reassignments == 0) ? outcome : TimedOut;
    }

    private string SetMaintenance(BrokerId broker, bool isOn) => Administer(async controller =>
    {
        ConfigChange change = new(ClusterImage.MaintenanceConfig, ConfigOperation.Set, $"{isOn}");
        var spec = new BrokerConfigWish(broker, ReplacesAll: false, [change], IsDraining: null);
        return (await controller.AlterBrokerConfigsAsync(spec, false, AdminTimeout, default)).Fault;
    });

    private string ChangeAccess(AccessChanged change) =>
        Administer(async controller => (await controller.AlterAccessAsync(change, AdminTimeout, default)).Fault);

    // On the first broker that runs, so a transcript that cuts that one off cannot change the metadata.
    private string Administer(Func<IController, Task<ControllerFault>> change)
    {
        BrokerSeat seat = world.Seats.First(each => each.IsThere && each.IsReady);
        Task<ControllerFault>? task = null;
        world.Queue.After(1, seat.Life, "admin", () => task = change(seat.Node!.Services!.Controller));
        return world.RunUntil(Deadline, () => task is { IsCompleted: true }) ? OutcomeOf(task!.Result) : TimedOut;
    }

    private string Write(PartitionLedger partition, BrokerId bootstrap) => Use(bootstrap, async client =>
    {
        await client.WriteAsync(partition, await client.InitProducerAsync());
        return "acknowledged";
    });

    private string Read(PartitionLedger partition, BrokerId bootstrap) => Use(bootstrap, async client =>
    {
        long end = await client.ReadToEndAsync(partition);
        return $"{partition.Acknowledged.Count(batch => batch.AcknowledgedAt!.Value.Value < end)} writes";
    });

    private string Describe(BrokerId broker) => Use(broker, async client =>
    {
        if (await client.Client.TryAskAsync(broker, new MetadataRequest { Topics = null }, 9) is not { } response)
            return "no response";

        IEnumerable<string> topics =
            from topic in response.Topics
            where topic.ErrorCode == ErrorCode.None && !topic.IsInternal
            select $"; {topic.Name} led by {ListOf(topic.Partitions.Select(each => each.LeaderId.Value).Distinct())}";
        return $"brokers {ListOf(response.Brokers.Select(each => each.NodeId.Value))}{string.Concat(topics)}";
    });

    private string Use(BrokerId bootstrap, Func<StockClient, Task<string>> work)
    {
        KafkaClient process = world.Workload.Add($"client-{world.Clients.Count}");
        var client = new StockClient(process, bootstrap, world.Invariants) { KnowsEpochs = true };
        string outcome = TimedOut;
        Task done = process.Begin(async () => outcome = await work(client));
        world.RunUntil(Deadline, () => done.IsCompleted);
        process.Life.End();
        return outcome;
    }
}
