using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Runs;

/// <summary>
/// Looks at the cluster from aside: writes down who leads what when that has changed, and which broker has ended
/// though nobody told it to, and starts that one again.
/// </summary>
/// <param name="cluster">Null for a deployed cluster, which is only asked about the run's topics.</param>
internal sealed class Observer(ClientOptions connection, NodeCluster? cluster, KeyTable keys, IRecorder recorder)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DeployedPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private ImmutableSortedDictionary<int, int> _leaders = ImmutableSortedDictionary<int, int>.Empty;

    public async Task RunAsync(CancellationToken until)
    {
        while (!until.IsCancellationRequested)
        {
            foreach (Node node in cluster?.Nodes ?? [])
            {
                await ReviveAsync(node);
            }

            await LookAtLeadersAsync();
            await Deadline.SleepAsync(cluster is null ? DeployedPause : Pause, until);
        }
    }

    private async Task ReviveAsync(Node node)
    {
        if (node.EndedByItself is { } code)
        {
            string what = $"broker {node.Id} exited unexpectedly with code {code}; see its log";
            recorder.Record(
                Operation.Nemesis, OperationType.Info, Functions.Ended, new Told($"broker {node.Id}"), what);
            await node.StartAsync();
        }
    }

    private async Task LookAtLeadersAsync()
    {
        ClientOptions options = connection with
        {
            ConnectTimeout = Patience,
            RequestTimeout = Patience,
            OperationTimeout = Patience,
        };
        try
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(options);
            IEnumerable<(TopicPartition Name, PartitionDescription State)> partitions = cluster is null
                ? await keys.DescribeAsync(client, CancellationToken.None)
                : (await client.Admin.ListTopicsAsync()).SelectMany(topic => topic.Partitions.Select(
                    partition => (new TopicPartition(topic.Name, partition.Index), partition)));
            var leaders = partitions
                .Where(partition => keys.Contains(partition.Name) && partition.State.Leader != BrokerId.None)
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
            // Nobody tells at the moment: what was known last stays.
        }
    }
}
