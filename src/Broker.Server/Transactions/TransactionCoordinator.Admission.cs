using Broker.Model;
using Broker.Protocol;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Rules;
using Broker.Server.Transactions.Verifying;

namespace Broker.Server.Transactions;

// What partitions' leaders ask before they append in a transaction.
internal sealed partial class TransactionCoordinator
{
    private readonly Admissions _admissions = new();

    /// <summary>Whether a transaction is open and holds the partition: from memory, nothing is written.</summary>
    public VerificationReply Verify(string id, ProducerId producer, short epoch, TopicPartition partition)
    {
        lock (_gate)
        {
            ErrorCode error = Check();
            if (error != ErrorCode.None)
                return VerificationReply.Refuse(error);

            TransactionState? state = _table.Find(id);
            error = TransactionRules.Verify(state, producer, epoch, partition);
            return error == ErrorCode.None ? Admitted(state!) : VerificationReply.Refuse(error);
        }
    }

    /// <summary>
    /// Adds the partition to the producer's transaction, and begins that if need be. Waits while something else is
    /// decided of the id, or its last transaction is being ended.
    /// </summary>
    public Task<VerificationReply> AdmitAsync(string id, ProducerId producer, short epoch, TopicPartition partition)
    {
        lock (_gate)
        {
            if (Check() is var error && error != ErrorCode.None)
                return Task.FromResult(VerificationReply.Refuse(error));

            if (!_budget.AdmitsPartitions(id, [partition], out long growth))
                return Task.FromResult(VerificationReply.Refuse(ErrorCode.PolicyViolation));

            Task<VerificationReply> answer = _admissions.Ask(id, producer, epoch, partition);
            Admit(id);
            return _resources.Budgets.OpenTransactions.HoldAsync(growth, answer);
        }
    }

    // All who may be let in, by one record.
    private void Admit(string id)
    {
        TransactionState? state = _table.Find(id);
        if (_underway.Contains(id) || state is { IsEnding: true })
            return;

        var admitted = new List<Admission>();
        foreach (Admission asked in _admissions.Take(id))
        {
            ErrorCode error = TransactionRules.Add(state, asked.Producer, asked.Epoch, [asked.Partition], Now).Error;
            if (error == ErrorCode.None)
                admitted.Add(asked);
            else
                asked.Answer(VerificationReply.Refuse(error));
        }

        if (admitted.Count == 0)
            return;

        // All are of the producer that may write now.
        TransactionDecision decision = TransactionRules.Add(
            state, admitted[0].Producer, admitted[0].Epoch, [.. admitted.Select(asked => asked.Partition)], Now);
        VerificationReply reply = Admitted(decision.Next ?? state!);
        if (decision.Next is { } next)
            Write(new TransactionRecord(id, next), Answer);
        else
            Answer(ErrorCode.None);

        void Answer(ErrorCode written)
        {
            foreach (Admission asked in admitted)
                asked.Answer(written == ErrorCode.None ? reply : VerificationReply.Refuse(written));
        }
    }

    private VerificationReply Admitted(TransactionState state) =>
        new((short)ErrorCode.None, state.Number, _term.Value);
}
