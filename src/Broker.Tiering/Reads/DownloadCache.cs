using Broker.Server.Partitions.Reading;
using Broker.Storage;

namespace Broker.Tiering.Reads;

/// <summary>
/// Downloads in flight and their results, within a byte limit. A download belongs to the cache, so readers share it
/// and it outlives their timeouts. When the cache is full, further downloads wait in order instead of evicting what a
/// reader has yet to read. Thread-safe.
/// </summary>
/// <param name="minEntries">So many entries are admitted whatever their size.</param>
/// <param name="maxEntries">Each entry counts as at least this fraction of the capacity.</param>
/// <param name="start">Runs a download elsewhere, and then calls <see cref="Complete"/>. Must not block.</param>
internal sealed class DownloadCache(
    long capacity, int minEntries, int maxEntries, TimeProvider time, Action<DownloadCache, Download, TimeSpan> start)
{
    public const int MaxReadAheadsInFlight = 32;

    /// <summary>How long an entry stays reserved for its reader without being requested.</summary>
    public static readonly TimeSpan Reservation = TimeSpan.FromSeconds(10);

    /// <summary>How long a slow reader keeps a chunk while other readers wait for memory.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(1);
    private static readonly RemoteOutcome Stopping = RemoteOutcome.Unavailable("The broker is stopping.");

    private readonly Lock _gate = new();
    private readonly Dictionary<DownloadKey, Slot> _slots = [];
    private readonly Queue<Slot> _waiting = new();

    /// <summary>The slots that are charged: in flight, or with a value.</summary>
    private readonly List<Slot> _resident = [];

    private long _used;
    private int _inFlight;
    private bool _isStopped;

    public long Used => Volatile.Read(ref _used);

    /// <summary>Read-ahead leaves the last quarter to readers that are waiting.</summary>
    public long ReadAheadBytes => Limit - (Limit / 4);

    private long Limit => HeapPressure.OfProcess.Scale(capacity, maxDivisor: 4);

    /// <summary>
    /// Returns the value, or starts its download. A fault stays until a retry succeeds. The caller must release a value
    /// that is a <see cref="SharedBuffer"/>.
    /// </summary>
    /// <param name="isLastUse">False reserves the value until <see cref="Release"/>.</param>
    public Downloaded Get(in Download download, bool isLastUse)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            if (_isStopped)
                return new Downloaded(null, Stopping);
            if (!_slots.TryGetValue(download.Key, out Slot? slot))
            {
                if (_slots.Count >= 16 * maxEntries)
                    return new Downloaded(null, RemoteOutcome.Unavailable("Too many remote reads are waiting."));
                _slots.Add(download.Key, slot = NewSlot(download));
            }

            (slot.LastUse, slot.IsRequested) = (now, true);
            if (slot.Value is { } value)
            {
                (slot.FirstRead, slot.IsReleased) = (slot.FirstRead ?? now, isLastUse);
                (value as SharedBuffer)?.Retain();
                if (isLastUse)
                    Admit(now);
                return new Downloaded(value, default);
            }

            if (slot.Done is null && (slot.Fault is null || time.GetElapsedTime(slot.FailedAt, now) >= RetryBackoff))
            {
                slot.Done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _waiting.Enqueue(slot);
                Admit(now);
            }

            return new Downloaded(null, slot.Fault ?? new RemoteOutcome { Download = slot.Done!.Task });
        }
    }

    /// <summary>Starts a download if memory is free. Returns false if it is neither cached nor started.</summary>
    /// <param name="value">The value, if it has arrived. A buffer is not retained.</param>
    public bool TryReadAhead(in Download download, out object? value)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            if (_slots.TryGetValue(download.Key, out Slot? slot))
            {
                (slot.LastUse, value) = (now, slot.Value);
                return value is not null || slot.Done is not null;
            }

            value = null;
            if (_isStopped || _waiting.Count > 0 || _inFlight >= MaxReadAheadsInFlight)
                return false;

            slot = NewSlot(download);
            long reserved = 0;
            foreach (Slot each in _resident)
                reserved += IsSpare(each, now) ? 0 : each.Charge;
            if (reserved + slot.Charge > ReadAheadBytes || !TryMakeRoom(slot, now))
                return false;

            (slot.LastUse, slot.Done) = (now, new(TaskCreationOptions.RunContinuationsAsynchronously));
            _slots.Add(download.Key, slot);
            Start(slot, now);
            return true;
        }
    }

    /// <summary>The reader has passed the value, which stays cached until its memory is needed.</summary>
    public void Release(in DownloadKey key)
    {
        lock (_gate)
        {
            if (_slots.TryGetValue(key, out Slot? slot) && slot.Value is not null)
                slot.IsReleased = true;
            Admit(time.GetTimestamp());
        }
    }

    public void Complete(in DownloadKey key, in Downloaded result)
    {
        TaskCompletionSource done;
        lock (_gate)
        {
            if (_isStopped)
                return;

            (Slot slot, long now) = (_slots[key], time.GetTimestamp());
            (done, slot.Done, slot.Value, slot.LastUse) = (slot.Done!, null, result.Value, now);
            _inFlight--;
            if (result.Value is null)
            {
                // A failed read-ahead is simply repeated when the reader gets there.
                slot.Fault = slot.IsRequested ? result.Outcome : null;
                (slot.FailedAt, slot.FirstFailure) = (now, slot.FirstFailure ?? now);
                Uncharge(slot);
            }
            else if (result.Value is SharedBuffer { Capacity: var occupied } && occupied > slot.Charge)
            {
                (_used, slot.Charge) = (_used + occupied - slot.Charge, occupied);
            }

            Admit(now);
        }

        done.SetResult();
        key.Log.WakeReaders();
    }

    /// <summary>Call periodically. Drops what no reader wants any more, and admits downloads in its place.</summary>
    public void Expire()
    {
        List<Slot> abandoned = [];
        lock (_gate)
        {
            long now = time.GetTimestamp();
            foreach (Slot slot in _slots.Values)
            {
                if (slot.Done is null && time.GetElapsedTime(slot.LastUse, now) >= Expiry)
                    Remove(slot);
            }

            for (int left = _waiting.Count; left > 0; left--)
            {
                Slot slot = _waiting.Dequeue();
                if (time.GetElapsedTime(slot.LastUse, now) < Reservation)
                    _waiting.Enqueue(slot);
                else
                    abandoned.Add(slot);
            }

            abandoned.ForEach(Remove);
            Admit(now);
        }

        abandoned.ForEach(Wake);
    }

    /// <summary>Ends all waits. Later calls return a fault.</summary>
    public void Stop()
    {
        List<Slot> unfinished;
        lock (_gate)
        {
            unfinished = [.. _slots.Values.Where(slot => slot.Done is not null)];
            _slots.Clear();
            _waiting.Clear();
            _resident.Clear();
            (_used, _isStopped) = (0, true);
        }

        unfinished.ForEach(Wake);
    }

    private static void Wake(Slot slot)
    {
        slot.Done!.SetResult();
        slot.Download.Key.Log.WakeReaders();
    }

    private Slot NewSlot(in Download download) => new(download, Math.Max(download.Length, capacity / maxEntries));

    private void Admit(long now)
    {
        while (_waiting.TryPeek(out Slot? next) && TryMakeRoom(next, now))
            Start(_waiting.Dequeue(), now);
    }

    private void Start(Slot slot, long now)
    {
        _resident.Add(slot);
        (_used, _inFlight) = (_used + slot.Charge, _inFlight + 1);
        start(this, slot.Download, time.GetElapsedTime(slot.FirstFailure ?? now, now));
    }

    private bool TryMakeRoom(Slot slot, long now)
    {
        while (_used + slot.Charge > Limit && _resident.Count >= minEntries)
        {
            // A waiting reader goes before read-ahead, which may be its own and depend on what it is waiting for.
            (Slot? spare, Slot? ahead, Slot? slow) = (null, null, null);
            foreach (Slot each in _resident)
            {
                if (IsSpare(each, now))
                    spare = spare?.LastUse <= each.LastUse ? spare : each;
                else if (each is { IsRequested: false, Value: not null })
                    ahead = each;
                else if (each.FirstRead is { } read && time.GetElapsedTime(read, now) >= Turn)
                    slow = slow?.LastUse <= each.LastUse ? slow : each;
            }

            if ((spare ?? (slot.IsRequested ? ahead ?? slow : null)) is not { } victim)
                return false;
            Remove(victim);
        }

        return true;
    }

    private bool IsSpare(Slot slot, long now) =>
        slot.Value is not null && (slot.IsReleased || time.GetElapsedTime(slot.LastUse, now) >= Reservation);

    private void Remove(Slot slot)
    {
        _slots.Remove(slot.Download.Key);
        (slot.Value as SharedBuffer)?.Release();
        Uncharge(slot);
    }

    private void Uncharge(Slot slot)
    {
        if (_resident.Remove(slot))
            _used -= slot.Charge;
    }

    private sealed class Slot(Download download, long charge)
    {
        public Download Download => download;

        public long Charge { get; set; } = charge;

        /// <summary>Set while the download waits or is in flight.</summary>
        public TaskCompletionSource? Done { get; set; }

        public object? Value { get; set; }

        public RemoteOutcome? Fault { get; set; }

        /// <summary>False while only read-ahead wants it.</summary>
        public bool IsRequested { get; set; }

        public bool IsReleased { get; set; }

        public long LastUse { get; set; }

        public long? FirstRead { get; set; }

        public long FailedAt { get; set; }

        public long? FirstFailure { get; set; }
    }
}
