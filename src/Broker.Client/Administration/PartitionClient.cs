using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <inheritdoc cref="IPartitionClient"/>
internal sealed class PartitionClient : IPartitionClient
{
    private const sbyte PreferredElection = 0;
    private const sbyte UncleanElection = 1;
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;

    private readonly AdminClient _admin;
    private readonly Func<Isolation, OffsetLookup> _lookup;

    internal PartitionClient(ClientOptions options, ConnectionPool pool, MetadataCache metadata, AdminClient admin)
    {
        _admin = admin;
        _lookup = isolation => new OffsetLookup(options, pool, metadata, isolation);
    }

    public async Task<IReadOnlyDictionary<TopicPartition, Offset>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions,
        StartPosition position,
        Isolation isolation = Isolation.ReadUncommitted,
        CancellationToken token = default)
    {
        OptionChecks.Defined(isolation);
        OffsetLookup lookup = _lookup(isolation);
        TopicPartition[] all = [.. partitions.Distinct()];
        Offset[] offsets = await Task.WhenAll(all.Select(each => lookup.ResolveAsync(each, position, token)))
            .ConfigureAwait(false);
        return all.Zip(offsets).ToDictionary();
    }

    public async Task<IReadOnlyDictionary<TopicPartition, TieredOffsets>> ListTieredOffsetsAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken token = default)
    {
        OffsetLookup lookup = _lookup(Isolation.ReadUncommitted);
        TopicPartition[] all = [.. partitions.Distinct()];
        return all.Zip(await Task.WhenAll(all.Select(FindAsync)).ConfigureAwait(false)).ToDictionary();

        async Task<TieredOffsets> FindAsync(TopicPartition partition)
        {
            Offset local =
                await lookup.ResolveAsync(partition, StartPosition.EarliestLocal, token).ConfigureAwait(false);
            Offset tiered = await lookup.AskAsync(partition, LatestTiered, token).ConfigureAwait(false);
            Offset pending = await lookup.AskAsync(partition, EarliestPendingUpload, token).ConfigureAwait(false);
            return new TieredOffsets(local, tiered.Value < 0 ? null : tiered, pending.Value < 0 ? null : pending);
        }
    }

    public Task<IReadOnlyList<TopicPartition>> ElectPreferredLeadersAsync(
        IEnumerable<TopicPartition>? partitions = null, CancellationToken token = default) =>
        ElectAsync(partitions, PreferredElection, token);

    public async Task<bool> AcceptStateLossAsync(TopicPartition partition, CancellationToken token = default) =>
        (await ElectAsync([partition], UncleanElection, token).ConfigureAwait(false)).Count > 0;

    private async Task<IReadOnlyList<TopicPartition>> ElectAsync(
        IEnumerable<TopicPartition>? partitions, sbyte type, CancellationToken token)
    {
        ElectLeadersRequest request = new() { TimeoutMs = _admin.TimeoutMs, ElectionType = type };
        if (partitions is null)
            request.TopicPartitions = null;
        foreach (var byTopic in (partitions ?? []).Distinct().GroupBy(each => each.Topic, each => each.Partition))
        {
            var topic = request.TopicPartitions!.Add();
            topic.Topic = byTopic.Key;
            topic.Partitions.AddRange(byTopic);
        }

        ElectLeadersResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, "leader election failed", null);
        List<TopicPartition> elected = [];
        foreach (var topic in response.ReplicaElectionResults)
        {
            foreach (var result in topic.PartitionResult.Where(each => each.ErrorCode != ErrorCode.ElectionNotNeeded))
            {
                TopicPartition partition = new(topic.Topic, result.PartitionId);
                AdminClient.ThrowIfFailed(result.ErrorCode, $"{partition}: election failed", result.ErrorMessage);
                elected.Add(partition);
            }
        }

        return elected;
    }
}
