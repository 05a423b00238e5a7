namespace Broker.Chaos.Programs.Traces;

/// <summary>Something that happens to a numbered record between the program and the brokers.</summary>
internal enum RecordStep
{
    Delivered,

    /// <summary>Delivered with automatic acknowledgement.</summary>
    DeliveredSettled,

    CommitSent,

    /// <summary>The broker has confirmed a commit or acknowledgement that covers the record.</summary>
    Committed,

    /// <summary>An AMQP acknowledgement was forwarded. The broker does not confirm it.</summary>
    Acknowledged,

    Released,

    /// <summary>Rejected by the program, without redelivery.</summary>
    Discarded,

    /// <summary>The consumer moved to the end of the partition.</summary>
    Skipped,

    WriteSent,

    /// <summary>Its output was sent without a request for confirmation.</summary>
    WriteUnconfirmed,

    WriteFailed,

    WriteStored,

    /// <summary>The program did not get the confirmation of a stored write.</summary>
    ResponseLost,

    Aborted,

    Exited,
}

/// <summary>What a message means for one record.</summary>
/// <param name="Place">The queue, or the partition and offset.</param>
internal readonly record struct RecordMark(long Id, RecordStep Step, string? Place = null);

/// <summary>The step that a mark proves at each stage of its message's way through the proxy, if any.</summary>
internal static class RecordSteps
{
    public static RecordStep? OnArrival(RecordStep step) =>
        step == RecordStep.Acknowledged ? RecordStep.CommitSent : OnForward(step) is null ? step : null;

    public static RecordStep? OnForward(RecordStep step) =>
        step is RecordStep.Delivered or RecordStep.Acknowledged or RecordStep.Released or RecordStep.Discarded
            ? step
            : null;

    public static RecordStep? OnRejection(RecordStep step) =>
        step is RecordStep.WriteSent or RecordStep.WriteUnconfirmed ? RecordStep.WriteFailed : null;

    public static RecordStep? OnDrop(RecordStep step) =>
        step == RecordStep.WriteStored ? RecordStep.ResponseLost : null;
}
