using System.Globalization;

namespace Broker.Chaos.Programs.Traces;

/// <summary>A record in a message of any protocol.</summary>
/// <param name="Header">Returns a header or application property as text, or null.</param>
internal sealed record DeliveredRecord(byte[]? Key, byte[]? Value, Func<string, string?> Header);

/// <param name="Time">On the history's clock.</param>
internal readonly record struct RecordEvent(long Time, int Instance, RecordStep Step, string? Place = null);

/// <summary>
/// What the proxy saw of each numbered record. It keeps the newest records, and a limited number of events of each.
/// Thread-safe.
/// </summary>
/// <param name="clock">The history's clock.</param>
internal sealed class RecordTrail(Func<long> clock, int maxRecords = 100_000)
{
    public const int MaxEvents = 16;

    private const int MaxInstanceEvents = 10_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, List<RecordEvent>> _records = [];
    private readonly HashSet<long> _shortened = [];
    private readonly Queue<long> _oldest = [];
    private readonly Queue<(RecordEvent Event, string? Topic)> _instanceEvents = [];
    private readonly HashSet<string> _inputs = [];
    private long _forgottenUntil = -1;

    /// <summary>Returns the id of a record that the program receives.</summary>
    public Func<DeliveredRecord, long?> FindId { get; set; } = FindInHeader;

    /// <summary>Returns the id of a record that the program writes.</summary>
    public Func<DeliveredRecord, long?> FindOutputId { get; set; } = FindInHeader;

    /// <summary>Whether any delivery had an id. Otherwise a record without events may have been delivered.</summary>
    public bool KnowsDeliveries => FirstDeliveryAt is not null;

    /// <summary>When the program first received a record with an id.</summary>
    public long? FirstDeliveryAt { get; private set; }

    /// <summary>Whether any write had an id. Otherwise a record without events may have been written.</summary>
    public bool KnowsWrites { get; private set; }

    /// <summary>Whether the program has released or rejected a job with an id.</summary>
    public bool HasRefusedJobs { get; private set; }

    public ProgramClients Clients { get; set; }

    /// <summary>The exits of instances, and their moves to the end of an input partition.</summary>
    public RecordEvent[] InstanceEvents
    {
        get
        {
            lock (_gate)
            {
                return [.. _instanceEvents.Where(each => each.Topic is null || _inputs.Contains(each.Topic))
                    .Select(each => each.Event)];
            }
        }
    }

    /// <summary>Null if the events of a record that was sent at this time may have been forgotten.</summary>
    public (RecordEvent[] Events, bool IsShortened)? Find(long id, long sentAt)
    {
        lock (_gate)
        {
            RecordEvent[] events = [.. _records.GetValueOrDefault(id) ?? []];
            return sentAt <= _forgottenUntil ? null : (events, _shortened.Contains(id));
        }
    }

    /// <param name="proves">One of <see cref="RecordSteps"/>.</param>
    public void Note(int instance, IEnumerable<RecordMark> marks, Func<RecordStep, RecordStep?> proves)
    {
        lock (_gate)
        {
            foreach (RecordMark mark in marks)
            {
                if (proves(mark.Step) is { } step)
                    Add(mark.Id, new(clock(), instance, step, mark.Place));
            }
        }
    }

    public void NoteExit(int instance) => NoteInstance(instance, RecordStep.Exited, null, null);

    public void NoteReset(int instance, string topic, string place) =>
        NoteInstance(instance, RecordStep.Skipped, topic, place);

    /// <summary>Notes a topic from which the program receives numbered records.</summary>
    public void NoteInput(string topic)
    {
        lock (_gate)
            _inputs.Add(topic);
    }

    private static long? FindInHeader(DeliveredRecord record) =>
        long.TryParse(record.Header("chaos-id"), CultureInfo.InvariantCulture, out long id) ? id : null;

    private void NoteInstance(int instance, RecordStep step, string? topic, string? place)
    {
        lock (_gate)
        {
            _instanceEvents.Enqueue((new(clock(), instance, step, place), topic));
            if (_instanceEvents.Count > MaxInstanceEvents)
                _instanceEvents.Dequeue();
        }
    }

    private void Add(long id, RecordEvent next)
    {
        FirstDeliveryAt ??= next.Step is RecordStep.Delivered or RecordStep.DeliveredSettled ? next.Time : null;
        KnowsWrites |= next.Step is RecordStep.WriteSent or RecordStep.WriteUnconfirmed;
        HasRefusedJobs |= next.Step is RecordStep.Released or RecordStep.Discarded;
        if (!_records.TryGetValue(id, out List<RecordEvent>? events))
        {
            _records[id] = events = [];
            _oldest.Enqueue(id);
        }

        // A commit replaces its request. A rejected write is seen twice: at the rejection and in the response.
        if ((events.LastOrDefault().Step, next.Step) is (RecordStep.WriteFailed, RecordStep.WriteFailed)
            or (RecordStep.CommitSent, RecordStep.CommitSent or RecordStep.Committed or RecordStep.Acknowledged))
        {
            events.RemoveAt(events.Count - 1);
        }
        else if (events.Count == MaxEvents)
        {
            int retry = events.FindIndex(
                MaxEvents / 4, MaxEvents / 2, each => each.Step is RecordStep.WriteSent or RecordStep.WriteFailed);
            events.RemoveAt(retry < 0 ? MaxEvents / 2 : retry);
            _shortened.Add(id);
        }

        events.Add(next);
        if (_oldest.Count > maxRecords && _records.Remove(_oldest.Peek(), out List<RecordEvent>? forgotten))
        {
            _shortened.Remove(_oldest.Dequeue());
            _forgottenUntil = forgotten[0].Time;
        }
    }
}
