using Broker.Model;
using Broker.Server.Partitions.Producers;

namespace Broker.Server.Partitions.Transactions;

// A transactional batch may be appended only while its transaction is open, which only the coordinator knows (KIP-890).
// The leader verifies that once per transaction, not per batch:
// - The client's thread enters with the cached token, or in arrival order once the coordinator has responded.
// - The group's owner checks the token when it appends the batch, and revokes it when it appends the marker.
// The transaction may end between the coordinator's response and the append. So a token is valid for one term, and its
// transaction number must exceed all that were ended in that term. Markers of earlier terms are checked against the
// log, by their coordinator epoch and number.

/// <summary>The transactions that a partition's leader has verified in its term, and that may write to it.</summary>
/// <param name="proposeMarker">Queues a marker ahead of the batches that are admitted next. Must not block.</param>
internal sealed class TransactionGate(PartitionId partition, Action<TransactionEnd> proposeMarker)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ProducerId, Producer> _producers = [];

    /// <summary>Returns the cached token. If there is none, call <see cref="Enter"/>.</summary>
    public bool TryEnter(ProducerId producer, short epoch, Term term, out TransactionToken token)
    {
        lock (_gate)
        {
            bool isOpen = _producers.TryGetValue(producer, out Producer? known)
                && known.Term == term && known.Epoch == epoch && known.IsOpen;
            token = isOpen ? known!.Token : default;
            return isOpen;
        }
    }

    /// <summary>
    /// Verifies the claim with the coordinator, unless it is already verified or the same verification is in flight.
    /// </summary>
    /// <param name="entered">
    /// Called once, under the gate's lock and in the order of these calls: with no fault and a token, or with a fault.
    /// </param>
    public void Enter(
        ITransactionVerifier verifier,
        in TransactionClaim claim,
        Term term,
        Action<PartitionFault, TransactionToken> entered)
    {
        Question question;
        lock (_gate)
        {
            Producer known = Find(claim.Producer, term);
            if (known.IsOpen && known.Epoch == claim.Epoch)
            {
                entered(PartitionFault.None, known.Token);
                return;
            }

            if (known.Asking is { } asking && asking.Claim == claim)
            {
                asking.Waiting.Add(entered);
                return;
            }

            known.Asking = question = new Question(claim, known);
            question.Waiting.Add(entered);
            known.Questions++;
        }

        _ = AskAsync(verifier, question);
    }

    /// <summary>
    /// OWNER. Returns None if the batch may be appended now; NotLeader or Busy if it must be verified again.
    /// </summary>
    public PartitionFault Check(
        ProducerId producer, short epoch, in TransactionToken token, Term term, ProducerTable log)
    {
        if (token.Term != term)
            return PartitionFault.NotLeader;

        lock (_gate)
        {
            Producer known = Find(producer, term);
            long ended = log.EndedNumberOf(producer);
            bool isEarly = ended < token.After;
            if (token.CoordinatorEpoch < log.CoordinatorEpochOf(producer) || isEarly || token.Number <= ended)
            {
                if (known.Token == token)
                    known.Close();
                return token.Number <= ended ? PartitionFault.NotOfTransaction : PartitionFault.Busy;
            }

            return known.IsOpen && known.Epoch == epoch && known.Token == token
                ? PartitionFault.None
                : PartitionFault.NotOfTransaction;
        }
    }

    /// <summary>OWNER. Whether a later transaction is open, and does not wait for this one's marker.</summary>
    public bool IsPassed(ProducerId producer, long number, Term term)
    {
        lock (_gate)
        {
            return _producers.TryGetValue(producer, out Producer? known) && known.Term == term
                && known.IsOpen && known.Token.Number > number && known.Token.After != number;
        }
    }

    /// <summary>OWNER. Closes the transaction to further batches, because its marker is being appended.</summary>
    public void End(ProducerId producer, long number, Term term)
    {
        lock (_gate)
        {
            Producer known = Find(producer, term);
            known.Ended = Math.Max(known.Ended, number);
            if (known.IsOpen && known.Token.Number <= number)
                known.Close();
        }
    }

    /// <summary>Removes the producers that have expired from the producer table.</summary>
    /// <param name="term">The current term. Another leader may have ended a transaction of an earlier one.</param>
    public void Forget(Predicate<ProducerId> isForgotten, Term term)
    {
        lock (_gate)
        {
            List<ProducerId> gone = [.. _producers
                .Where(each => each.Value.Questions == 0 && (!each.Value.IsOpen || each.Value.Term < term))
                .Select(each => each.Key).Where(producer => isForgotten(producer))];
            foreach (ProducerId producer in gone)
                _producers.Remove(producer);
            if (_producers.Count < _producers.Capacity / 8)
                _producers.TrimExcess();
        }
    }

    private async Task AskAsync(ITransactionVerifier verifier, Question question)
    {
        Verification answer = await verifier.VerifyAsync(question.Claim, partition);
        lock (_gate)
        {
            Producer producer = question.Producer;
            if (producer.Asking == question)
                producer.Asking = null;
            PartitionFault fault = answer.Fault == PartitionFault.None && answer.Number <= producer.Ended
                ? PartitionFault.NotOfTransaction
                : answer.Fault;
            var token = new TransactionToken(
                producer.Term, answer.Number, answer.CoordinatorEpoch, answer.Prior?.Number ?? -1);
            if (fault == PartitionFault.None && answer.Prior is { } prior && prior.Number > producer.Ended)
            {
                (_, ProducerId id, short epoch, _) = question.Claim;
                var end = new TransactionEnd(
                    id, epoch, prior.IsCommit, prior.Number, answer.CoordinatorEpoch, producer.Term);
                proposeMarker(end with { IsNumbered = true });
            }

            if (fault == PartitionFault.None && question.Claim.Epoch >= producer.Epoch)
                (producer.IsOpen, producer.Epoch, producer.Token) = (true, question.Claim.Epoch, token);
            foreach (Action<PartitionFault, TransactionToken> entered in question.Waiting)
                entered(fault, token);

            // A producer id that the coordinator rejects never reaches the log, so it would never expire.
            if (--producer.Questions == 0 && producer is { Epoch: -1, Ended: -1 }
                && _producers.GetValueOrDefault(question.Claim.Producer) == producer)
            {
                _producers.Remove(question.Claim.Producer);
            }
        }
    }

    // State from another term is void. Verifications that are in flight for that term still complete their waiters.
    private Producer Find(ProducerId producer, Term term)
    {
        if (_producers.TryGetValue(producer, out Producer? known) && known.Term == term)
            return known;

        bool isOld = known is not null && known.Term > term;
        known = new Producer(term);
        if (!isOld)
            _producers[producer] = known;
        return known;
    }

    private sealed class Producer(Term term)
    {
        public Term Term => term;

        public bool IsOpen { get; set; }

        public short Epoch { get; set; } = -1;

        /// <summary>The token of the open transaction.</summary>
        public TransactionToken Token { get; set; }

        /// <summary>The highest transaction number for which a marker was appended in this term.</summary>
        public long Ended { get; set; } = -1;

        public Question? Asking { get; set; }

        /// <summary>The verifications in flight.</summary>
        public int Questions { get; set; }

        public void Close() => IsOpen = false;
    }

    private sealed class Question(TransactionClaim claim, Producer producer)
    {
        public TransactionClaim Claim => claim;

        public Producer Producer => producer;

        public List<Action<PartitionFault, TransactionToken>> Waiting { get; } = [];
    }
}
