using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Clients.Killing;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Histories;
using Broker.Chaos.Runs;
using Broker.Chaos.Workloads;
using Broker.Model;

namespace Broker.Chaos.Harness.Soak;

/// <summary>All workloads of a soak run. As a recorder, it copies the cluster's events into every history.</summary>
internal sealed class SoakWorkloads : IRecorder
{
    private readonly IRecorder _monitor;
    private readonly Dictionary<SoakWorkload, ImmutableSortedDictionary<int, int>> _leaders = [];

    /// <param name="monitor">The history of the cluster itself.</param>
    public SoakWorkloads(NodeCluster cluster, IRecorder monitor, LoadOptions options)
    {
        _monitor = monitor;
        Killable = new(new SdkLibrary(cluster.Connection));
        AmqpLibrary amqp = new(Killable, [.. cluster.Nodes.Select(node => node.Addresses.Amqp)]);
        SdkLibrary withSchema = new(cluster.Connection) { Format = Format };
        Validated = new("validated", new Replayed(new Queue()), withSchema, options)
        {
            Clients = 4,
            Proof = (Functions.Send, "validated records acknowledged"),
        };
        All =
        [
            new("group", Choices.Workload("group"), Killable, options)
            {
                Clients = 6,
                Proof = (Functions.Commit, "group offsets committed"),
            },
            new("bank", Choices.Workload("bank"), Killable, options)
            {
                Clients = 5,
                Proof = (Functions.Txn, "transactions committed"),
            },
            new("share", Choices.Workload("share"), Killable, options)
            {
                Clients = 7,
                Proof = (Jobs.Accept, "queued jobs accepted"),
            },
            new("share-txn", Choices.Workload("share-txn"), Killable, options)
            {
                Clients = 7,
                Proof = (Jobs.Process, "queued jobs accepted in transactions"),
            },
            new("amqp", Choices.Workload("share"), amqp, options)
            {
                Clients = 7,
                Proof = (Jobs.Accept, "AMQP messages settled"),
            },
            Validated,
        ];
    }

    public ImmutableArray<SoakWorkload> All { get; }

    /// <summary>The workload whose topics validate their records against the schema of <see cref="Format"/>.</summary>
    public SoakWorkload Validated { get; }

    public SchemaFormat Format { get; } = new();

    /// <summary>The clients that <c>client-kill</c> hits.</summary>
    public MortalLibrary Killable { get; }

    /// <summary>The partitions of all prepared workloads, under the keys of the cluster's history.</summary>
    public KeyTable Keys { get; } = new();

    public async Task PrepareAsync(CancellationToken token)
    {
        foreach (SoakWorkload each in All)
        {
            await each.Workload.PrepareAsync(each.Stage, token);
            foreach (int key in each.Stage.Keys.All)
                Keys.KeyOf(each.Stage.Keys[key]);
        }
    }

    public Operation Record(
        int process, OperationType type, string function, OperationValue value, string? error = null,
        bool isCorrupt = false)
    {
        foreach (SoakWorkload each in All)
        {
            if ((value is Leaders leaders ? ChangedLeaders(each, leaders) : value) is { } own)
                each.Recorder.Record(process, type, function, own, error, isCorrupt);
        }

        return _monitor.Record(process, type, function, value, error, isCorrupt);
    }

    // Only the observer reports leaders, so this needs no lock.
    private Leaders? ChangedLeaders(SoakWorkload workload, Leaders all)
    {
        KeyTable keys = workload.Stage.Keys;
        IEnumerable<(TopicPartition Partition, int Leader)> named = all.ByKey.Select(at => (Keys[at.Key], at.Value));
        var own = named.Where(each => keys.Contains(each.Partition))
            .ToImmutableSortedDictionary(each => keys.KeyOf(each.Partition), each => each.Leader);
        if (_leaders.TryGetValue(workload, out var known) && known.SequenceEqual(own))
            return null;
        _leaders[workload] = own;
        return new Leaders(own);
    }
}
