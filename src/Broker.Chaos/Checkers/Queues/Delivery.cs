using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>One job at one worker: both halves of its receive and, if there is one, of its acknowledgement.</summary>
internal sealed record Delivery(Operation Requested, Operation Received)
{
    public Operation? AckSent { get; private set; }

    public Operation? AckResult { get; private set; }

    /// <summary>The worker provably held the lock from <see cref="Received"/> to <see cref="AckSent"/>.</summary>
    public bool IsConfirmed => AckResult?.Type == OperationType.Ok;

    public bool IsAccepted => IsConfirmed && AckResult!.Function is Jobs.Accept or Jobs.Process;

    /// <summary>A job's deliveries, in the order in which they were received.</summary>
    /// <param name="operations">The completed operations on the job.</param>
    public static List<Delivery> Of(List<Operation> operations, History history)
    {
        List<Delivery> all = [];
        foreach (Operation done in operations)
        {
            if (done.Function == Jobs.Receive)
            {
                all.Add(new Delivery(history.Pairs.PartnerOf(done)!, done));
            }
            else if (done.Function is Jobs.Accept or Jobs.Release or Jobs.Reject or Jobs.Process
                && all.FindLast(each => each.Received.Process == done.Process) is { AckResult: null } delivery)
            {
                (delivery.AckSent, delivery.AckResult) = (history.Pairs.PartnerOf(done), done);
            }
        }

        return all;
    }

    public static TimeSpan Between(Operation first, Operation second) =>
        TimeSpan.FromTicks((second.Time - first.Time) / TimeSpan.NanosecondsPerTick);
}
