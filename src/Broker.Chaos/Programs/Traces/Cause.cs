using static Broker.Chaos.Programs.Traces.RecordStep;

namespace Broker.Chaos.Programs.Traces;

/// <summary>A mistake of the program that a record's events point to, and its remedy.</summary>
/// <param name="Remedy">Holds for any client.</param>
/// <param name="Advise">One of <see cref="ClientAdvice"/>.</param>
internal sealed record Cause(string Text, string Remedy, Func<ProgramClients, string?> Advise)
{
    private const string Outbox = "Use an outbox: save the record in the database transaction of its row, publish it "
        + "from there, and mark it as sent only after the broker has confirmed it.";

    public static readonly Cause EarlyCommit = new(
        "The program commits or acknowledges a record before its result is stored.",
        "Store the result and wait for its confirmation first, also in a rebalance and at shutdown.",
        ClientAdvice.CommitLate);

    public static readonly Cause EarlyAcknowledgement = new(
        "The program acknowledges a message before its result is stored.",
        "Store the result and wait for its confirmation first.",
        ClientAdvice.CommitLate);

    public static readonly Cause AutoAck = new(
        "The program consumes with automatic acknowledgement, so the broker never delivers a message again.",
        "Switch off auto-ack, and store the result before you acknowledge its message.",
        ClientAdvice.CommitLate);

    public static readonly Cause Reset = new(
        "The consumer started at the end of the partition, and skipped the records before it.",
        "Start at the earliest offset if the group has none, and do not seek to the end.",
        ClientAdvice.StartEarliest);

    public static readonly Cause LateStart = new(
        "The program starts at the latest offset, so it never received the records that were sent before it read.",
        "Start at the earliest record if there is no stored position.",
        ClientAdvice.StartEarliest);

    public static readonly Cause IgnoredFailure = new(
        "The program continues after a write has failed.",
        "Check the result of every write. Retry it, or stop without marking the record as done.",
        ClientAdvice.ConfirmWrites);

    public static readonly Cause GivenUp = new(
        "The program committed a record that it had received while it could not write.",
        "Treat a timeout or a full send buffer as a failure, and commit only records whose writes are confirmed.",
        ClientAdvice.ConfirmWrites);

    public static readonly Cause NoConfirms = new(
        "The program writes without confirmation, so it cannot notice a failed write.",
        "Request a confirmation of each write, and wait for it.",
        ClientAdvice.ConfirmWrites);

    public static readonly Cause NeverPublished = new(
        "The program saved a row, but never sent its record. A crash or an error between the two loses the record.",
        $"{Outbox} If you have one, its relay must not skip rows that commit out of order.",
        ClientAdvice.UseOutbox);

    public static readonly Cause NotResent = new(
        "The program saved a row, but did not send its record again, although the write was never confirmed.",
        Outbox,
        ClientAdvice.UseOutbox);

    public static readonly Cause NeverSaved = new(
        "The program publishes a record before its row is committed. A crash or rollback leaves only the record.",
        Outbox,
        ClientAdvice.UseOutbox);

    public static readonly Cause NoRewind = new(
        "The program does not process the records of an aborted transaction again.",
        "After an abort, seek to the committed offsets or release the messages.",
        ClientAdvice.Rewind);

    public static readonly Cause Discard = new(
        "The program rejected the message without requeueing it.",
        "After a temporary failure, retry or release the message. Reject only messages that can never succeed.",
        ClientAdvice.Release);

    public static readonly Cause Redelivery = new(
        "The program stores a second result when a record is delivered again.",
        "If duplicates are acceptable, pass --allow duplicates. Otherwise make the result idempotent, for example with "
        + "a unique key, or store it and the commit in one transaction.",
        ClientAdvice.Deduplicate);

    public static readonly Cause Resend = new(
        "The program sends a write again when its outcome is unknown, and nothing removes the second copy.",
        "Deduplicate by id in the consumer, and pass --allow duplicates.",
        ClientAdvice.RetryIdempotently);

    /// <summary>The remedy, and how to apply it with the program's clients.</summary>
    public string FixFor(ProgramClients clients) => Advise(clients) is { } advice ? $"{Remedy} {advice}" : Remedy;

    /// <param name="events">Those of the record, and the exits that may have interrupted it, by time.</param>
    /// <param name="blocksWrites">Whether a fault kept the program from writing at a time.</param>
    /// <returns>Null unless the events show a cause.</returns>
    public static Cause? Of(Suspect record, RecordEvent[] events, RecordTrail trail, Func<long, bool> blocksWrites) =>
        record switch
        {
            { IsUnsaved: true } => NeverSaved,
            { Copies: > 1 } => OfDuplicate(record, events),
            { IsProduced: true } => record.IsOvertaken && trail.KnowsWrites ? OfUnpublished(events) : null,
            { IsOvertaken: true } when record.SentAt < trail.FirstDeliveryAt && events.All(IsSkip) => LateStart,
            _ => OfLoss(record, events, blocksWrites),
        };

    private static Cause? OfUnpublished(RecordEvent[] events) =>
        events.Any(each => each.Step == WriteStored) ? null
        : events.Any(each => each.Step == WriteUnconfirmed) ? NoConfirms
        : events.Any(each => each.Step == WriteSent) ? NotResent
        : NeverPublished;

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
            (null, _) => null,
            (_, WriteUnconfirmed) when !isEarly && !record.IsPolled => NoConfirms,
            (_, WriteFailed) when !isEarly => Last(WriteUnconfirmed) is null ? IgnoredFailure : NoConfirms,
            (_, null) when !isInterrupted && !record.IsPolled && blocksWrites(events[0].Time) => GivenUp,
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

    private static bool IsSkip(RecordEvent each) => each.Step == Skipped;

    private static bool IsDelivery(RecordEvent each) => each.Step is Delivered or DeliveredSettled;
}
