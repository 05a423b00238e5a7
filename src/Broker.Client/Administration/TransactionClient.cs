using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <inheritdoc cref="ITransactionClient"/>
internal sealed class TransactionClient : ITransactionClient
{
    // The coordinator requires a valid timeout, although no transaction follows.
    private const int FenceTransactionTimeoutMs = 1000;
    private const int ConcurrentRequests = 32;

    private readonly AdminRequests _requests;

    internal TransactionClient(AdminRequests requests) => _requests = requests;

    public async Task<IReadOnlyList<TransactionListing>> ListAsync(CancellationToken token = default)
    {
        ListTransactionsResponse[] responses = await _requests
            .ToAllBrokersAsync(new ListTransactionsRequest(), each => each.ErrorCode, token).ConfigureAwait(false);
        return
        [
            .. responses.SelectMany(response => response.TransactionStates)
                .Select(each => new TransactionListing(each.TransactionalId, each.TransactionState, each.ProducerId))
                .DistinctBy(each => each.Id)
                .OrderBy(each => each.Id, StringComparer.Ordinal),
        ];
    }

    public async Task<TransactionDescription> DescribeAsync(string id, CancellationToken token = default)
    {
        DescribeTransactionsRequest request = new() { TransactionalIds = { id } };
        DescribeTransactionsResponse response = await _requests
            .ToTransactionCoordinatorAsync(id, request, each => each.TransactionStates.Single().ErrorCode, token)
            .ConfigureAwait(false);
        var found = response.TransactionStates[0];
        return new TransactionDescription(
            id,
            found.TransactionState,
            found.ProducerId,
            found.ProducerEpoch,
            TimeSpan.FromMilliseconds(found.TransactionTimeoutMs),
            TimeOf(found.TransactionStartTimeMs),
            [.. found.Topics.SelectMany(topic => topic.Partitions.Select(at => new TopicPartition(topic.Topic, at)))]);
    }

    public Task FenceAsync(string id, CancellationToken token = default) => _requests.ToTransactionCoordinatorAsync(
        id,
        new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = FenceTransactionTimeoutMs },
        response => response.ErrorCode,
        token);

    public async Task<IReadOnlyList<ProducerDescription>> DescribeProducersAsync(
        TopicPartition partition, CancellationToken token = default)
    {
        DescribeProducersRequest request = new();
        request.Topics.Add(new() { Name = partition.Topic, PartitionIndexes = { partition.Partition } });
        DescribeProducersResponse response = await _requests
            .ToLeaderAsync(partition, request, each => each.Topics.Single().Partitions.Single().ErrorCode, token)
            .ConfigureAwait(false);
        return
        [
            .. response.Topics[0].Partitions[0].ActiveProducers.Select(each => new ProducerDescription(
                partition,
                each.ProducerId,
                (short)each.ProducerEpoch,
                each.LastSequence,
                TimeOf(each.LastTimestamp),
                each.CoordinatorEpoch,
                each.CurrentTxnStartOffset < 0 ? null : new Offset(each.CurrentTxnStartOffset))),
        ];
    }

    public async Task<IReadOnlyList<ProducerDescription>> FindHangingAsync(
        IEnumerable<TopicPartition> partitions, TimeSpan minIdle, CancellationToken token = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(minIdle, TimeSpan.Zero);
        List<ProducerDescription> open = await FindOpenAsync(partitions, token).ConfigureAwait(false);
        DateTimeOffset now = _requests.Clock.GetUtcNow();
        open.RemoveAll(each => minIdle > TimeSpan.Zero && now - each.LastTimestamp < minIdle);
        if (open.Count == 0)
            return [];

        HashSet<ProducerId> producers = [.. open.Select(each => each.Id)];
        foreach (TransactionListing listed in await _requests.ListAllTransactionsAsync(token).ConfigureAwait(false))
        {
            if (producers.Contains(listed.ProducerId)
                && await TryDescribeAsync(listed.Id, token).ConfigureAwait(false) is { } known)
            {
                open.RemoveAll(each => MayEnd(known, each));
            }
        }

        // A transaction that has ended meanwhile is unknown to its coordinator too.
        var before = open.Select(each => (each.Partition, each.Id, each.TransactionStart)).ToHashSet();
        open = await FindOpenAsync(open.Select(each => each.Partition), token).ConfigureAwait(false);
        return open.FindAll(each => before.Contains((each.Partition, each.Id, each.TransactionStart)));
    }

    public Task ForceAbortAsync(ProducerDescription producer, CancellationToken token = default)
    {
        TopicPartition partition = producer.Partition;
        if (producer.TransactionStart is null)
            throw new ArgumentException($"the producer has no open transaction in {partition}", nameof(producer));

        WriteTxnMarkersRequest request = new();
        var marker = request.Markers.Add();
        (marker.ProducerId, marker.ProducerEpoch) = (producer.Id, producer.Epoch);
        marker.CoordinatorEpoch = Math.Max(0, producer.CoordinatorEpoch);
        marker.Topics.Add(new() { Name = partition.Topic, PartitionIndexes = { partition.Partition } });
        return _requests.ToLeaderAsync(
            partition, request, each => each.Markers.Single().Topics.Single().Partitions.Single().ErrorCode, token);
    }

    /// <summary>
    /// Whether the coordinator may still write a marker for this producer's transaction. An ongoing transaction can
    /// overlap the markers of the previous one, whose partitions are not described, and whose epoch may be one lower.
    /// </summary>
    internal static bool MayEnd(TransactionDescription known, ProducerDescription open) => known.ProducerId == open.Id
        && (known.Partitions.Contains(open.Partition)
            || (known.State == "Ongoing" && open.Epoch >= known.ProducerEpoch - 1));

    private async Task<List<ProducerDescription>> FindOpenAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken token)
    {
        List<ProducerDescription> open = [];
        foreach (TopicPartition[] chunk in partitions.Distinct().Chunk(ConcurrentRequests))
        {
            IReadOnlyList<ProducerDescription>[] found =
                await Task.WhenAll(chunk.Select(each => DescribeProducersAsync(each, token))).ConfigureAwait(false);
            open.AddRange(found.SelectMany(each => each).Where(each => each.TransactionStart is not null));
        }

        return open;
    }

    private async Task<TransactionDescription?> TryDescribeAsync(string id, CancellationToken token)
    {
        try
        {
            return await DescribeAsync(id, token).ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TransactionalIdNotFound)
        {
            return null;
        }
    }

    private static DateTimeOffset? TimeOf(long milliseconds) => milliseconds < 0 ? null
        : DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Min(milliseconds, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}
