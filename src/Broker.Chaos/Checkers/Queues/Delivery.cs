using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>One job at one worker: both halves of its receive and, if there is one, of its acknowledgement.</summary>
internal sealed record Delivery(Register Job, Operation Requested, Operation Received)
{
    public Operation? AckSent { get; private set; }

    public Operation? AckResult { get; private set; }

    /// <summary>The worker provably held the lock from <see cref="Received"/> to <see cref="AckSent"/>.</summary>
    public bool IsConfirmed => AckResult?.Type == OperationType.Ok;

    public bool IsAccepted => IsConfirmed && AckResult!.Function == Jobs.Accept;

    /// <summary>Each job's deliveries, in the order in which they were received.</summary>
    public static ILookup<Register, Delivery> ByJob(History history)
    {
        List<Delivery> all = [];
        Dictionary<(int Process, Register Job), Delivery> open = [];
        foreach (Operation done in history.Completions)
        {
            if (done.Value is not Register job)
                continue;
            bool isFinal = done.Function is Jobs.Accept or Jobs.Release or Jobs.Reject;
            if (done.Function == Jobs.Receive)
                all.Add(open[(done.Process, job)] = new(job, history.Pairs.PartnerOf(done)!, done));
            else if (isFinal && open.Remove((done.Process, job), out Delivery? delivery))
                (delivery.AckSent, delivery.AckResult) = (history.Pairs.PartnerOf(done), done);
        }

        return all.ToLookup(delivery => delivery.Job);
    }

    public static TimeSpan Between(Operation first, Operation second) =>
        TimeSpan.FromTicks((second.Time - first.Time) / TimeSpan.NanosecondsPerTick);
}
