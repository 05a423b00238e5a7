using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Resolving;
using Broker.Server.Transactions.Rules;
using Broker.Storage;

namespace Broker.Server.Transactions;

// Handles the producer ids that a recovery has retired.
internal sealed partial class TransactionCoordinator
{
    private const int HistoryStepBytes = 1 << 20;

    /// <summary>Adds a group's partition of the offsets topic to the transaction.</summary>
    public Task<ErrorCode> AddOffsetsAsync(string id, ProducerId producer, short epoch, TopicPartition partition)
    {
        lock (_gate)
        {
            return IsRetired(Current(id))
                ? DecideAsync(id, (state, now) => RetiredIdRules.AddOffsets(state!, producer, epoch, now))
                : AddAsync(id, producer, epoch, [partition], ClientAddTimeout);
        }
    }

    /// <summary>Searches the log for the outcomes of transactions, and aborts those that are still open.</summary>
    public async Task<ImmutableArray<Resolution>> ResolveAsync(
        ImmutableArray<RetiredTransaction> transactions, DiskReads disk)
    {
        OutcomeSearch[] searches = [.. transactions.Select(each => new OutcomeSearch(each))];
        (Term term, Offset end) = (Term, _partition.HighWatermark);
        bool isRead = term != NoTerm && _partition.IsAttached && await ReadHistoryAsync(searches, end, disk)
            && await ConfirmAsync() == ErrorCode.None;
        lock (_gate)
        {
            return [.. searches.Select(search =>
                isRead && _term == term && _resources.IsRetired(search.Producer) ? Resolve(search) : Resolution.Retry)];
        }
    }

    private Resolution Resolve(OutcomeSearch search)
    {
        if (search.Last is not { Id: var id } last)
            return Resolution.UnknownProducer;
        if (search.IsCommit)
            return Resolution.Commit;

        // The search has missed a record that is in flight, or that was written meanwhile.
        if (_table.Find(id) is { } stored && stored.Producer == last.Producer
            && (_underway.Contains(id) || (stored.Number, stored.Status) != (last.Number, last.Status)))
        {
            return Resolution.Retry;
        }

        // The markers of a prior transaction may be waiting for this result.
        if (Current(id) is not { Status: TransactionStatus.Ongoing, Prior: null } open
            || open.Producer != last.Producer)
        {
            return Resolution.Abort;
        }

        Write(new TransactionRecord(id, TransactionRules.TimeOut(open, Now)), _ => { });
        return Resolution.Retry;
    }

    private async Task<bool> ReadHistoryAsync(OutcomeSearch[] searches, Offset end, DiskReads disk)
    {
        ILookup<ProducerId, OutcomeSearch> byProducer = searches.ToLookup(search => search.Producer);
        Offset? next = _partition.Replica.LogStart;
        while (next is { } from && from < end)
            next = await disk.RunAsync(() => Step(from));
        return next is not null;

        Offset? Step(Offset from)
        {
            using var slices = new LogSlices();
            if (_partition.Replica.ReadBatches(from, end, HistoryStepBytes, atLeastOne: true, memoryOnly: false, slices)
                != ReadOutcome.Ok || slices.NextOffset <= from)
            {
                return null;
            }

            foreach (TransactionState state in slices.Pieces.SelectMany(AbortScan.BatchesIn).SelectMany(Read)
                .Select(record => record.State).OfType<TransactionState>())
            {
                foreach (OutcomeSearch search in byProducer[state.Producer])
                    search.Add(state);
            }

            return slices.NextOffset;
        }
    }

    private bool IsRetired([NotNullWhen(true)] TransactionState? state) =>
        state is not null && _resources.IsRetired(state.Producer);

    private ErrorCode CheckWriter(string id, ProducerId producer, short epoch)
    {
        ErrorCode error = Check();
        return error == ErrorCode.None && _resources.IsRetired(producer) && Current(id) is { } state
            ? RetiredIdRules.Refusal(state, producer, epoch)
            : error;
    }
}
