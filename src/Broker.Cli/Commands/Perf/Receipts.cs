using System.Diagnostics;
using System.Runtime.InteropServices;
using Broker.Client;

namespace Broker.Cli.Commands.Perf;

/// <summary>
/// What one group has received. End to end, only the first delivery of each of the run's own records counts, so that
/// neither duplicates nor other producers can hide a missing record. Thread-safe.
/// </summary>
internal sealed class Receipts(Payloads? payloads, long? limit)
{
    private readonly Lock _lock = new();

    // A bit for each sequence number. The words before _firstWord are full, and were removed.
    private readonly Dictionary<long, ulong> _words = [];
    private long _firstWord;

    /// <summary>Reads keys and values without copying them.</summary>
    public ISerde<ReceivedValue> Serde { get; } = Serdes.Create<ReceivedValue>(
        (_, _) => throw new NotSupportedException(), data => payloads?.Read(data) ?? new(data.Length));

    public Measurement Measurement { get; } = new();

    public long Duplicates { get; private set; }

    /// <summary>Counted records whose acceptance has an unknown outcome.</summary>
    public long Unconfirmed { get; private set; }

    public void NoteUnconfirmed()
    {
        lock (_lock)
            Unconfirmed++;
    }

    /// <summary>Without producers, the clock starts at the first assignment, so that joining is not measured.</summary>
    public void NoteAssigned()
    {
        if (payloads is null)
            Measurement.StartAt(Stopwatch.GetTimestamp());
    }

    public void Add(ReceivedValue value, long now)
    {
        lock (_lock)
        {
            if (payloads is null ? Measurement.Seen != limit : value.Due != 0 && IsFirst(value.Sequence))
                Measurement.Add(value.Bytes, value.Due, now);
        }
    }

    private bool IsFirst(long sequence)
    {
        (long word, ulong bit) = (sequence / 64, 1UL << (int)(sequence % 64));
        if (word < _firstWord || (_words.GetValueOrDefault(word) & bit) != 0)
        {
            Duplicates++;
            return false;
        }

        CollectionsMarshal.GetValueRefOrAddDefault(_words, word, out _) |= bit;
        while (_words.GetValueOrDefault(_firstWord) == ulong.MaxValue)
            _words.Remove(_firstWord++);
        return true;
    }
}
