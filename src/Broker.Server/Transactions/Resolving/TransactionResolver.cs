using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Transactions.Resolving;

/// <summary>
/// Ends the transactions that a recovery left open in the partitions that this broker leads. A partition does not know
/// the transactional id, so all coordinators are asked. A transaction that none of them knows is aborted. Thread-safe.
/// </summary>
internal sealed class TransactionResolver(
    IClusterView cluster, IPeerSender peers, HostedPartitions partitions, TransactionCoordinators coordinators,
    DiskReads disk, TimeProvider time, ILogger logger)
{
    public static readonly PeerCall<ResolveRequest, ImmutableArray<Resolution>> Call = new(
        PeerMethods.ResolveTransactions,
        PeerCodec.Json(ResolveJson.Default.ResolveRequest),
        PeerCodec.Json(ResolveJson.Default.ImmutableArrayResolution))
    {
        Matches = (request, results) => results.Length == request.Transactions.Length,
    };

    private const int MaxPerCall = 1000;

    // The coordinator reads its whole log.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MarkerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Pulse _added = new();

    // At most one for each open transaction of a partition.
    private readonly SortedDictionary<(PartitionId, ProducerId), Pending> _pending = [];

    public void Add(Partition partition, RetiredTransaction transaction, TransactionEnd marker)
    {
        lock (_gate)
        {
            (PartitionId, ProducerId) key = (partition.Id, marker.Producer);
            if (!_pending.TryGetValue(key, out Pending? known)
                || known.Partition != partition || known.Marker.Term != marker.Term)
            {
                _pending[key] = new Pending(partition, transaction, marker);
            }
        }

        _added.Fire();
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _added.UntilAsync(() => Snapshot().Length > 0, Timeout.InfiniteTimeSpan, time, cancellation);

            // After a recovery many partitions elect their leaders at once, and one search serves them all.
            await Task.Delay(Interval, time, cancellation);
            foreach (Pending[] some in Snapshot().Chunk(MaxPerCall))
            {
                foreach (Pending pending in some.Where(each => !each.IsRead && each.Partition.IsAttached))
                {
                    int? sequence = await disk.RunAsync(() => ReadFirstSequence(pending));
                    (pending.Transaction, pending.IsRead) =
                        (pending.Transaction with { FirstSequence = sequence }, true);
                }

                TopicImage? log = cluster.Image.FindTopic(InternalTopics.TransactionState);
                int count = log?.Partitions.Count ?? 0;
                await Waiting.AllAsync(Enumerable.Range(0, count).Select(i => AskAsync(log!, i, some, cancellation)));
                await Waiting.AllAsync(some.Select(each => EndAsync(each, count, cancellation)));
            }
        }
    }

    /// <summary>Handles the request of this or another broker.</summary>
    public Task<ImmutableArray<Resolution>> RespondAsync(ResolveRequest request) =>
        coordinators.Find(request.Coordinator) is { } coordinator
            ? coordinator.ResolveAsync(request.Transactions, disk)
            : Task.FromResult(ImmutableArray.CreateRange(request.Transactions, _ => Resolution.Retry));

    private Pending[] Snapshot()
    {
        lock (_gate)
            return [.. _pending.Values];
    }

    // The producer table has only the last five batches. May block.
    private static int? ReadFirstSequence(Pending pending)
    {
        (Partition partition, RetiredTransaction open) = (pending.Partition, pending.Transaction);
        if (open.FirstOffset is not { } first)
            return null;

        using var slices = new LogSlices();
        ReadOutcome outcome = partition.Replica.ReadBatches(
            new Offset(first), partition.HighWatermark, maxBytes: 1, atLeastOne: true, memoryOnly: false, slices);
        return outcome != ReadOutcome.Ok ? null : slices.Pieces.SelectMany(AbortScan.BatchesIn)
            .Select(batch => RecordBatchHeader.Read(batch.Span))
            .Where(header => header.BaseOffset.Value == first && header.ProducerEpoch == open.Epoch)
            .Select(header => header.BaseSequence >= 0 ? header.BaseSequence : (int?)null).FirstOrDefault();
    }

    private async Task AskAsync(TopicImage log, int index, Pending[] all, CancellationToken cancellation)
    {
        Pending[] asked;
        lock (_gate)
            asked = [.. all.Where(each => each.IsRead && each.IsCommit is null && !each.UnknownTo.Contains(index))];
        BrokerId leader = cluster.LeaderOf(log, index).Leader;
        if (asked.Length == 0 || leader == BrokerId.None)
            return;

        var request = new ResolveRequest(new PartitionId(log.Id, index), [.. asked.Select(each => each.Transaction)]);
        ImmutableArray<Resolution> results = leader == cluster.Self
            ? await RespondAsync(request).OrCancelledAsync(cancellation)
            : await peers.SendAsync(leader, Call, request, CallTimeout, cancellation) is { IsOk: true } reply
            ? reply.Value
            : [];
        lock (_gate)
        {
            foreach ((Pending pending, Resolution result) in asked.Zip(results))
            {
                if (result == Resolution.UnknownProducer)
                    pending.UnknownTo.Add(index);
                else if (result != Resolution.Retry)
                    pending.IsCommit = result == Resolution.Commit;
            }
        }
    }

    private async Task EndAsync(Pending pending, int coordinatorCount, CancellationToken cancellation)
    {
        (Partition partition, TransactionEnd marker) = (pending.Partition, pending.Marker);

        // The next leader reports the transaction again.
        bool isDone = partition.Leader.Epoch > marker.Term;
        if (!isDone && (pending.IsCommit is not null || pending.UnknownTo.Count == coordinatorCount))
        {
            bool wasAttached = partition.IsAttached;
            Task<EndOutcome> end = partition.EndTransactionAsync(marker with { IsCommit = pending.IsCommit == true });
            EndOutcome outcome =
                await end.WithinAsync(MarkerTimeout, time, cancellation) ? await end : EndOutcome.Unknown;
            if (outcome == EndOutcome.Ended)
            {
                CoordinationLog.TransactionResolved(
                    logger, partition.Topic, partition.Id.Index, pending.IsCommit == true ? "committed" : "aborted",
                    marker.Producer);
            }

            isDone = outcome is EndOutcome.Ended or EndOutcome.Fenced
                || (outcome == EndOutcome.NotLeader && wasAttached && partitions.Find(partition.Id) != partition);
        }

        lock (_gate)
        {
            if (isDone && _pending[(partition.Id, marker.Producer)] == pending)
                _pending.Remove((partition.Id, marker.Producer));
        }
    }

    private sealed class Pending(Partition partition, RetiredTransaction transaction, TransactionEnd marker)
    {
        public Partition Partition => partition;

        public RetiredTransaction Transaction { get; set; } = transaction;

        /// <summary>The log was read for <see cref="RetiredTransaction.FirstSequence"/>.</summary>
        public bool IsRead { get; set; }

        public TransactionEnd Marker => marker;

        /// <summary>The coordinators that do not know the producer, and need not search again.</summary>
        public HashSet<int> UnknownTo { get; } = [];

        public bool? IsCommit { get; set; }
    }
}

internal sealed record ResolveRequest(PartitionId Coordinator, ImmutableArray<RetiredTransaction> Transactions);

[JsonSerializable(typeof(ResolveRequest))]
[JsonSerializable(typeof(ImmutableArray<Resolution>))]
internal sealed partial class ResolveJson : JsonSerializerContext;
