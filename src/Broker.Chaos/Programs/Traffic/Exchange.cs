using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>A message between the program and a broker, in any protocol, on which a fault can act.</summary>
/// <param name="instance">The program's instance, or 0 if the sender is in none of their process groups.</param>
internal class Exchange(int instance, string name = "", Moment moment = Moment.None)
{
    public int Instance => instance;

    /// <summary>The protocol's name for the message, such as "basic.ack".</summary>
    public virtual string Name => name;

    /// <summary>The meaning of the message, as far as it follows from this exchange alone.</summary>
    public virtual Moment Moment => moment;

    /// <summary>The number of records that it delivers to the program.</summary>
    public int Records { get; set; }

    /// <summary>What it does to the records whose ids are known.</summary>
    public List<RecordMark> Marks { get; } = [];

    /// <summary>The client at the program's end of the connection.</summary>
    public ClientLibrary Library { get; set; }

    /// <summary>The topics, queues or exchanges to which it writes.</summary>
    public List<string> Targets { get; } = [];

    /// <summary>If set, the connection closes instead of forwarding the message.</summary>
    public bool IsDropped { get; set; }

    public bool IsRejected { get; private set; }

    /// <summary>Keeps a write from the broker. The program gets its protocol's temporary failure, if any.</summary>
    public virtual void Reject() => IsRejected = true;

    public Exchange Mark(RecordStep step, long? id, string? place = null)
    {
        if (id is { } known)
            Marks.Add(new(known, step, place));
        return this;
    }

    public Exchange Mark(RecordStep step, IEnumerable<long> ids)
    {
        Marks.AddRange(ids.Select(id => new RecordMark(id, step)));
        return this;
    }
}
