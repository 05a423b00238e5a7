using System.Collections.Immutable;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Chaos.Workloads;

/// <summary>Which partition each key of the history stands for. Keys are given from 0; any thread.</summary>
internal sealed class KeyTable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, int> _keys = [];
    private ImmutableList<TopicPartition> _partitions = [];

    public int Count => _partitions.Count;

    public IEnumerable<int> All => Enumerable.Range(0, Count);

    public IReadOnlyList<string> Names => [.. _partitions.Select(partition => $"{partition}")];

    public TopicPartition this[int key] => _partitions[key];

    public bool Contains(TopicPartition partition) => _partitions.Contains(partition);

    /// <summary>Describes the partitions that have keys, and no others. Leaves out deleted topics.</summary>
    public async Task<List<(TopicPartition Name, PartitionDescription State)>> DescribeAsync(
        BrokerClient client, CancellationToken token)
    {
        List<(TopicPartition, PartitionDescription)> found = [];
        foreach (string topic in _partitions.Select(partition => partition.Topic).Distinct())
        {
            try
            {
                TopicDescription description = await client.Admin.DescribeTopicAsync(topic, token);
                found.AddRange(description.Partitions.Select(each => (new TopicPartition(topic, each.Index), each)));
            }
            catch (RequestException unknown) when (unknown.Code == ErrorCode.UnknownTopicOrPartition)
            {
                // The topics workload deletes its topics.
            }
        }

        return found;
    }

    /// <summary>At least one of all.</summary>
    public ImmutableArray<int> Some(Random dice)
    {
        int[] all = [.. All];
        dice.Shuffle(all);
        return [.. all.Take(dice.Next(1, all.Length + 1)).Order()];
    }

    /// <summary>A new key for a partition that is another one from now on, under the same name.</summary>
    public int Renew(TopicPartition partition)
    {
        lock (_gate)
        {
            _keys.Remove(partition);
            return KeyOf(partition);
        }
    }

    /// <summary>The partition's key: a new one if it has none yet.</summary>
    public int KeyOf(TopicPartition partition)
    {
        lock (_gate)
        {
            if (!_keys.TryGetValue(partition, out int key))
            {
                key = _partitions.Count;
                _keys.Add(partition, key);
                _partitions = _partitions.Add(partition);
            }

            return key;
        }
    }
}
