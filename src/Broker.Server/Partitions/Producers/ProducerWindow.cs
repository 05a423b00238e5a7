using System.Runtime.CompilerServices;
using Broker.Model;

namespace Broker.Server.Partitions.Producers;

/// <summary>
/// One producer's state: its epoch and its last five batches, oldest first. It is a value type, so that an undo record
/// can hold a copy.
/// </summary>
internal struct ProducerWindow
{
    /// <summary>How many batches a client may have in flight and still retry any of them (KIP-98).</summary>
    public const int Size = 5;

    private static readonly Offset NotOpen = new(-1);

    private Batches _batches;

    public ProducerWindow(short epoch, long touchedAt)
    {
        Epoch = epoch;
        TouchedAt = touchedAt;
        OpenSince = NotOpen;
        CoordinatorEpoch = -1;
        EndedNumber = -1;
    }

    public short Epoch { get; }

    public int Count { get; private set; }

    /// <summary>When the producer last wrote, in Unix milliseconds by this broker's clock. Expiry uses it.</summary>
    public long TouchedAt { get; private set; }

    /// <summary>The first offset of the producer's open transaction; -1 if none is open.</summary>
    public Offset OpenSince { get; private set; }

    /// <summary>The coordinator epoch of the producer's last marker; -1 if it has none.</summary>
    public int CoordinatorEpoch { get; private set; }

    /// <summary>The greatest transaction number in the producer's markers; -1 if none has one.</summary>
    internal long EndedNumber { get; set; }

    public readonly bool IsOpen => OpenSince != NotOpen;

    public readonly StoredBatch this[int position] => _batches[position];

    public readonly int LastSequence => Count == 0 ? -1 : _batches[Count - 1].LastSequence;

    public void Push(in StoredBatch batch, long now)
    {
        if (Count == Size)
        {
            for (int i = 1; i < Size; i++)
                _batches[i - 1] = _batches[i];
            Count--;
        }

        _batches[Count++] = batch;
        TouchedAt = now;
    }

    /// <summary>The state after an epoch change: the batches are dropped, but an open transaction stays open.</summary>
    public readonly ProducerWindow In(short epoch, long now) => new(epoch, now)
    {
        OpenSince = OpenSince,
        CoordinatorEpoch = CoordinatorEpoch,
        EndedNumber = EndedNumber,
    };

    /// <summary>Opens a transaction at the offset, unless one is already open.</summary>
    public void Open(Offset at, long now) => (OpenSince, TouchedAt) = (IsOpen ? OpenSince : at, now);

    public void End(int coordinatorEpoch, long now) =>
        (OpenSince, CoordinatorEpoch, TouchedAt) = (NotOpen, coordinatorEpoch, now);

    /// <summary>Restores the transaction fields from a checkpoint.</summary>
    public void Restore(Offset openSince, int coordinatorEpoch) =>
        (OpenSince, CoordinatorEpoch) = (openSince, coordinatorEpoch);

    public readonly bool TryFind(int firstSequence, int lastSequence, out StoredBatch found)
    {
        for (int i = Count - 1; i >= 0; i--)
        {
            found = _batches[i];
            if (found.FirstSequence == firstSequence && found.LastSequence == lastSequence)
                return true;
        }

        found = default;
        return false;
    }

    [InlineArray(Size)]
    private struct Batches
    {
        private StoredBatch _first;
    }
}
