using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Runs;

/// <summary>
/// Records leader changes, shrinking ISRs and the exits of brokers. Restarts a local broker that exited unexpectedly.
/// </summary>
/// <param name="cluster">Null for a deployed cluster, which is only asked about the run's topics.</param>
internal sealed class Observer(ClientOptions connection, NodeCluster? cluster, KeyTable keys, IRecorder recorder)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DeployedPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly PartitionChanges _changes = new();
    private ImmutableSortedDictionary<int, int> _leaders = ImmutableSortedDictionary<int, int>.Empty;

    public async Task RunAsync(CancellationToken until)
    {
        foreach (Node node in cluster?.All ?? [])
            node.OnStopped = () => Record(Functions.Stopped, node.Id);

        while (!until.IsCancellationRequested)
        {
            foreach (Node node in cluster?.All ?? [])
            {
                await ReviveAsync(node);
            }

            await LookAtLeadersAsync();
            await Deadline.SleepAsync(cluster is null ? DeployedPause : Pause, until);
        }

        foreach (Node node in cluster?.All ?? [])
            node.OnStopped = null;
    }

    public static void RecordExits(Node node, IRecorder recorder)
    {
        Told broker = new($"broker {node.Id}");
        foreach (string exit in node.TakeUnexpectedExits())
            recorder.Record(Operation.Nemesis, OperationType.Info, Functions.Ended, broker, $"{exit}; see its log");
    }

    private void Record(string function, int broker) =>
        recorder.Record(Operation.Nemesis, OperationType.Info, function, new Told($"{broker}"));

    private async Task ReviveAsync(Node node)
    {
        RecordExits(node, recorder);
        if (node.EndedByItself is not null)
            await node.StartAsync();
    }

    private async Task LookAtLeadersAsync()
    {
        ClientOptions options = connection with
        {
            ConnectTimeout = RequestTimeout,
            RequestTimeout = RequestTimeout,
            OperationTimeout = RequestTimeout,
        };
        try
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(options);
            IEnumerable<(TopicPartition Name, PartitionDescription State)> partitions = cluster is null
                ? await keys.DescribeAsync(client, CancellationToken.None)
                : (await client.Admin.ListTopicsAsync()).SelectMany(topic => topic.Partitions.Select(
                    partition => (new TopicPartition(topic.Name, partition.Index), partition)));
            var used = partitions.Where(partition => keys.Contains(partition.Name)).ToList();
            foreach ((string function, BrokerId broker) in _changes.Update(used))
                Record(function, broker.Value);

            var leaders = used
                .Where(partition => partition.State.Leader != BrokerId.None)
                .ToImmutableSortedDictionary(
                    partition => keys.KeyOf(partition.Name), partition => partition.State.Leader.Value);
            if (!leaders.SequenceEqual(_leaders))
            {
                _leaders = leaders;
                recorder.Record(Operation.Nemesis, OperationType.Info, Functions.Leaders, new Leaders(leaders));
            }
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            // No broker responds, so the last known state stays.
        }
    }
}
