using Broker.Chaos.Histories.Storage;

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

    private readonly OperationList? _list;
    private readonly int _position;
    private OperationValue? _value = Value;

    /// <summary>An operation of a history, whose value is decoded when it is first used.</summary>
    public Operation(OperationList list, int position, long time, int process, OperationKind kind, string? error)
        : this(position, time, process, kind.Type, kind.Function, null!, error) =>
        (_list, _position, Kind, IsCorrupt) = (list, position, kind, kind.HasAll(Contents.CorruptRecord));

    public OperationValue Value
    {
        get => _value ??= ValueCodec.Read(_list!.EncodedValue(_position));
        init => _value = value;
    }

    /// <summary>Whether it failed because it received an unparsable record.</summary>
    public bool IsCorrupt { get; init; }

    /// <summary>Null unless the operation was read from a history.</summary>
    public OperationKind? Kind { get; }

    /// <summary><see cref="Time"/> as a duration.</summary>
    public TimeSpan At => TimeSpan.FromTicks(Time / TimeSpan.NanosecondsPerTick);

    /// <summary>The steps that send; none if the operation is about something else.</summary>
    public List<Send> Sends() => _value is not null ? StepsOf<Send>()
        : Kind!.HasAll(Contents.Sends) ? ValueCodec.ReadSends(_list!.EncodedValue(_position))
        : [];

    /// <summary>The steps that poll; none if the operation is about something else.</summary>
    public List<Poll> Polls() => _value is not null || Kind!.HasAll(Contents.Polls) ? StepsOf<Poll>() : [];

    /// <summary>Each read from a history returns a new object. Values are not compared: they may be excerpts.</summary>
    public bool Equals(Operation? other) => other is not null
        && (Index, Time, Process, Type) == (other.Index, other.Time, other.Process, other.Type);

    public override int GetHashCode() => Index.GetHashCode();

    private List<T> StepsOf<T>()
        where T : Step
    {
        List<T> found = [];
        foreach (Step step in Value is Steps steps ? steps.All : [])
        {
            if (step is T wanted)
                found.Add(wanted);
        }

        return found;
    }
}
