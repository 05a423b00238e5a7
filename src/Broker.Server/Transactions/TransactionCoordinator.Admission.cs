using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Rules;
using Broker.Server.Transactions.Verifying;

namespace Broker.Server.Transactions;

// Handles the checks that partition leaders make before they append a transactional write.
internal sealed partial class TransactionCoordinator
{
    private readonly Admissions _admissions = new();

    // The ids whose open transaction began right after the previous one, and whose commit will reserve the next.
    private readonly HashSet<string> _backToBack = new(StringComparer.Ordinal);

    /// <summary>Checks in memory that a transaction is open and includes the partition. Writes nothing.</summary>
    public VerificationReply Verify(string id, ProducerId producer, short epoch, TopicPartition partition)
    {
        lock (_gate)
        {
            ErrorCode error = CheckWriter(id, producer, epoch);
            if (error != ErrorCode.None)
                return VerificationReply.Refuse(error);

            TransactionState? state = Current(id);
            error = TransactionRules.Verify(state, producer, epoch, partition);
            return error == ErrorCode.None
                ? Admitted(state!, _table.Find(id)!, partition, _term)
                : VerificationReply.Refuse(error);
        }
    }

    /// <summary>
    /// Adds the partition to the producer's transaction, and begins one if necessary. Waits while another record of the
    /// id is in flight.
    /// </summary>
    public Task<VerificationReply> AdmitAsync(string id, ProducerId producer, short epoch, TopicPartition partition)
    {
        lock (_gate)
        {
            if (CheckWriter(id, producer, epoch) is var error && error != ErrorCode.None)
                return Task.FromResult(VerificationReply.Refuse(error));

            return _budget.AddPartitions(_table.Find(id), IsSingleUse(id), [partition], AskAsync)
                ?? Task.FromResult(VerificationReply.Refuse(ErrorCode.PolicyViolation));
        }

        Task<VerificationReply> AskAsync()
        {
            Task<VerificationReply> answer = _admissions.Ask(id, producer, epoch, partition);
            Admit(id);
            return answer;
        }
    }

    // Adds the partitions of all waiting requests with one record, or with none if they are reserved.
    private void Admit(string id)
    {
        TransactionState? state = Current(id);
        bool overlaps = MayOverlap(id);
        if (_underway.Contains(id) || !TransactionRules.MayAdd(state, overlaps))
            return;

        var admitted = new List<Admission>();
        foreach (Admission asked in _admissions.Take(id))
        {
            ErrorCode error = Add([asked]).Error;
            if (error == ErrorCode.None)
                admitted.Add(asked);
            else
                asked.Answer(VerificationReply.Refuse(error));
        }

        if (admitted.Count == 0)
            return;
        if (Add(admitted).Next is not { } next)
        {
            Answer(ErrorCode.None, state!, _table.Find(id)!, _term);
            return;
        }

        if (state!.Status != TransactionStatus.Ongoing && (state.IsEnding || _deferred.ContainsKey(id)))
            _backToBack.Add(id);
        Term term = _term;
        if (next.Reserved is { } reserved && next.Partitions.IsSubsetOf(reserved.Partitions))
        {
            Answer(ErrorCode.None, Defer(next), _table.Find(id)!, term);
            Follow(id);
        }
        else
        {
            Write(new TransactionRecord(id, next), written => Answer(written, next, next, term));
        }

        // All valid requests have the same producer id and epoch.
        TransactionDecision Add(List<Admission> asked) => TransactionRules.Add(
            state, asked[0].Producer, asked[0].Epoch, [.. asked.Select(each => each.Partition)], Now, overlaps);

        void Answer(ErrorCode error, TransactionState open, TransactionState stored, Term coordinator)
        {
            foreach (Admission asked in admitted)
            {
                asked.Answer(error == ErrorCode.None
                    ? Admitted(open, stored, asked.Partition, coordinator)
                    : VerificationReply.Refuse(error));
            }
        }
    }

    /// <param name="stored">
    /// The id's last record. A successor would send its markers again, even if this coordinator has written them, so
    /// the partition must have one that it can recognize before it appends to the open transaction.
    /// </param>
    private static VerificationReply Admitted(
        TransactionState open, TransactionState stored, TopicPartition partition, Term coordinator) =>
        new((short)ErrorCode.None, open.Number, coordinator.Value)
        {
            Prior = stored.FindEnding() is { } prior && prior.Partitions.Contains(partition)
                ? new PriorTransaction(prior.Number, prior.IsCommit)
                : null,
        };
}
