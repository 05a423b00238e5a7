using static Broker.Chaos.Programs.Traces.RecordStep;

namespace Broker.Chaos.Programs.Traces;

/// <summary>A mistake of the program that a record's events point to, and its remedy.</summary>
internal sealed record Cause(string Text, string Fix)
{
    public static readonly Cause EarlyCommit = new(
        "The program commits or acknowledges a record before its result is stored.",
        "Store the result and wait for its confirmation first, also in a rebalance and at shutdown. "
        + "With a Kafka consumer, set enable.auto.commit=false.");

    public static readonly Cause EarlyAcknowledgement = new(
        "The program acknowledges a message before its result is stored.",
        "Store the result and wait for its confirmation first. With Celery, set task_acks_late=True.");

    public static readonly Cause AutoAck = new(
        "The program consumes with automatic acknowledgement, so the broker never delivers a message again.",
        "Switch off auto-ack or presettled delivery, and acknowledge each message after its result is stored.");

    public static readonly Cause Reset = new(
        "The consumer started at the end of the partition, and skipped the records before it.",
        "Set auto.offset.reset=earliest, and do not seek to the end.");

    public static readonly Cause IgnoredFailure = new(
        "The program continues after a write has failed.",
        "Check the result of every write. Retry it, or stop without marking the record as done.");

    public static readonly Cause GivenUp = new(
        "The program committed a record that it had received while it could not write.",
        "Treat a timeout or a full send buffer as a failure, and commit only records whose writes are confirmed.");

    public static readonly Cause NoConfirms = new(
        "The program writes without confirmation, so it cannot notice a failed write.",
        "Use acks=all, publisher confirms or unsettled sends, and wait for each result.");

    public static readonly Cause NotResent = new(
        "The program did not send a record again, although its write was never confirmed.",
        "Mark a record as sent only after the broker has confirmed it.");

    public static readonly Cause NoRewind = new(
        "The program does not process the records of an aborted transaction again.",
        "After an abort, seek to the committed offsets or release the messages.");

    public static readonly Cause Discard = new(
        "The program rejected the message without requeueing it.",
        "After a temporary failure, retry or release the message. Reject only messages that can never succeed.");

    public static readonly Cause Redelivery = new(
        "The program stores a second result when a record is delivered again.",
        "Make the result idempotent, for example with a unique key, or store it and the commit in one transaction. "
        + "If duplicates are acceptable, pass --allow duplicates.");

    public static readonly Cause Resend = new(
        "The program sends a write again when its outcome is unknown, and nothing removes the second copy.",
        "Leave retries to an idempotent producer (enable.idempotence=true). Across restarts, and over AMQP or HTTP, "
        + "deduplicate by id in the consumer and pass --allow duplicates.");

    /// <param name="events">Those of the record, and the exits that may have interrupted it, by time.</param>
    /// <param name="blocksWrites">Whether a fault kept the program from writing at a time.</param>
    /// <returns>Null unless the events show a cause.</returns>
    public static Cause? Of(Suspect record, RecordEvent[] events, Func<long, bool> blocksWrites) =>
        record.Copies > 1 ? OfDuplicate(record, events) : OfLoss(record, events, blocksWrites);

    private static Cause? OfLoss(Suspect record, RecordEvent[] events, Func<long, bool> blocksWrites)
    {
        // A stored output contradicts the loss, unless the result is somewhere else.
        if (!record.IsPolled && events.Any(each => each.Step == WriteStored))
            return null;
        events = events[Math.Max(0, Array.FindLastIndex(events, IsDelivery))..];
        RecordEvent? Last(params RecordStep[] steps) =>
            events.Where(each => steps.Contains(each.Step)).Cast<RecordEvent?>().LastOrDefault();

        RecordEvent? commit = Last(Committed, Acknowledged, DeliveredSettled);
        RecordEvent? write = Last(WriteSent, WriteUnconfirmed, WriteFailed, WriteStored, Aborted);
        bool isInterrupted = events.Any(each => each.Step == Exited && each.Instance == commit?.Instance
            && each.Time >= commit?.Time);
        bool isEarly = commit?.Time < write?.Time;
        return (commit?.Step, write?.Step) switch
        {
            _ when Last(Discarded) is not null => Discard,
            (null, _) when Last(Skipped) is not null => Reset,
            (_, Aborted) when record.IsOvertaken && Last(Released) is null => NoRewind,
            (null, _) when !record.IsProduced || !record.IsOvertaken => null,
            (_, WriteUnconfirmed) when !isEarly && !record.IsPolled => NoConfirms,
            (_, WriteFailed) when !isEarly => Last(WriteUnconfirmed) is null ? IgnoredFailure : NoConfirms,
            (null, WriteSent) => NotResent,
            (not null, null) when !isInterrupted && !record.IsPolled && blocksWrites(events[0].Time) => GivenUp,
            _ when !isInterrupted && write?.Step is not (WriteSent or WriteFailed) => null,
            (DeliveredSettled, _) => AutoAck,
            (Acknowledged, _) => EarlyAcknowledgement,
            (Committed, _) => EarlyCommit,
            _ => null,
        };
    }

    private static Cause? OfDuplicate(Suspect record, RecordEvent[] events)
    {
        long again = events.Where(IsDelivery).Select(each => each.Time).Skip(1).FirstOrDefault(long.MaxValue);
        int Before(RecordStep step) => events.Count(each => each.Step == step && each.Time < again);
        if (again < long.MaxValue && Before(WriteStored) < 2 && !(record.SecondSeenAt < again))
            return Redelivery;
        bool isInDoubt = Before(ResponseLost) > 0 || Before(WriteStored) < 2;
        return Before(WriteSent) > 1 && isInDoubt ? Resend : null;
    }

    private static bool IsDelivery(RecordEvent each) => each.Step is Delivered or DeliveredSettled;
}
