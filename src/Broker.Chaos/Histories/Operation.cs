namespace Broker.Chaos.Histories;

/// <summary>One line of a history, with the fields that Jepsen gives it.</summary>
/// <param name="Index">Its place in the history, from 0.</param>
/// <param name="Time">Nanoseconds since the run began, on a clock that never jumps.</param>
/// <param name="Process">
/// Who did it: one operation at a time. After an outcome that is not known the client goes on under another number.
/// </param>
/// <param name="Function">What was done: one of <see cref="Functions"/>, or what the nemesis calls its fault.</param>
/// <param name="Error">Why it was not done, or why nobody knows, for a person to read.</param>
internal sealed record Operation(
    long Index, long Time, int Process, OperationType Type, string Function, OperationValue Value, string? Error = null)
{
    /// <summary>The process of all that the nemesis does.</summary>
    public const int Nemesis = -1;

    /// <summary>The prefix of the error of an operation that received an unparsable record.</summary>
    public const string CorruptRecord = "corrupt record: ";

    /// <summary><see cref="Time"/> as a duration.</summary>
    public TimeSpan At => TimeSpan.FromTicks(Time / TimeSpan.NanosecondsPerTick);
}
