using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// The partitions of one fetch and the records read for them. It holds their buffers until the response is sent.
/// Disposing it releases the buffers and their memory, and returns it to the pool.
/// </summary>
internal sealed class FetchRound(FetchRoundPool pool, ResponseMemory memory) : IDisposable
{
    /// <summary>A response counts as full after this many reads whose first batch did not fit in it.</summary>
    private const int MaxWastedReads = 8;

    private static readonly Comparer<FetchPart> ByTurn =
        Comparer<FetchPart>.Create(static (left, right) => left.Remembered!.Turn.CompareTo(right.Remembered!.Turn));

    private readonly List<FetchPart> _parts = [];

    /// <summary>The parts kept for reuse.</summary>
    public int Capacity => _parts.Count;

    /// <summary>Whether the last read ran out of response memory.</summary>
    public bool IsThrottled { get; private set; }

    /// <summary>Whether the last read returned no records, and some are being downloaded.</summary>
    public bool AwaitsDownload { get; private set; }

    /// <summary>The authorizer's version when the parts were last authorized.</summary>
    public object? AclVersion { get; set; }

    /// <summary>If set, parts are located in this image, also those that are added during a wait.</summary>
    public ImageVersion? PinnedImage { get; set; }

    /// <summary>Whether its session has further partitions, which this broker leads and which have no news.</summary>
    public bool OmitsQuiet { get; set; }

    public int Count { get; private set; }

    public FetchPart this[int index] => _parts[index];

    public IEnumerable<FetchPart> Parts => _parts.Take(Count);

    public FetchPart Add()
    {
        if (Count == _parts.Count)
            _parts.Add(new FetchPart(memory.Budget));

        return _parts[Count++];
    }

    /// <summary>
    /// Reads all partitions, except those that had nothing to return and have not changed since. Returns true if there
    /// are enough bytes, or a result that cannot wait.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<bool> ReadAsync(int minBytes, int maxBytes)
    {
        ReleaseRecords();
        int room = memory.Room(maxBytes);
        IsThrottled = room == 0 && maxBytes > 0;
        long total = 0, counted = 0;
        int wasted = 0;
        bool isDecided = false, isDownloading = false, canGrow = OmitsQuiet;
        for (int i = 0; i < Count; i++)
        {
            FetchPart part = _parts[i];
            if (part.Partition is not null && part.IsUnchanged)
            {
                canGrow = true;
                continue;
            }

            if (part.Partition is not null)
            {
                part.WasRead = true;
                bool reads = part.Preferred == BrokerId.None && !IsThrottled && wasted < MaxWastedReads;
                int most = reads ? (int)Math.Clamp(room - total, 0, part.MaxBytes) : 0;

                // The first batch is returned whatever the limits are, even if they are 0.
                most = reads && total == 0 ? Math.Max(most, 1) : most;
                part.Outcome = await part.Partition.ReadAsync(part.Position, most, total == 0, part.Slices);
                total += part.Slices.Bytes;

                // Whole batches rarely add up to a limit exactly, so a full partition counts with its limit.
                counted += part.IsFull ? Math.Max(most, part.Slices.Bytes) : part.Slices.Bytes;
                canGrow |= !part.IsFull && part.Slices.Bytes < part.MaxBytes;
                IsThrottled |= part.Slices.IsThrottled;
                isDownloading |= part.Outcome.Download is not null;
                if (reads && most < part.MaxBytes && total > 0 && part.Slices.Bytes == 0 && !part.Outcome.IsRemote
                    && part.Position.Offset < part.Outcome.LastStable)
                {
                    wasted++;
                }
            }

            isDecided |= part.IsDecided;
        }

        // Waiting cannot fill a response that memory limits.
        int enough = IsThrottled ? 1 : Math.Min(minBytes, room < maxBytes ? room / 2 : room);
        AwaitsDownload = isDownloading && total == 0;
        bool mayBeEmpty = minBytes <= 0 || maxBytes == 0;
        return isDecided || ((counted >= enough || !canGrow) && (total > 0 || mayBeEmpty) && !AwaitsDownload);
    }

    /// <summary>Puts the parts of a session in the order of their turns.</summary>
    public void SortByTurn() => _parts.Sort(0, Count, ByTurn);

    /// <summary>Whether any partition has this error code.</summary>
    public bool Has(ErrorCode code)
    {
        for (int i = 0; i < Count; i++)
        {
            if (_parts[i].Code == code)
                return true;
        }

        return false;
    }

    /// <summary>Sets whether a former leader may keep serving a client that still regards it as the leader.</summary>
    public void Stay(bool stays)
    {
        for (int i = 0; i < Count; i++)
            _parts[i].Stay(stays);
    }

    /// <summary>Lets the read cache keep records for this consumer until its connection closes.</summary>
    public void SetConnection(CancellationToken closed)
    {
        for (int i = 0; i < Count; i++)
            _parts[i].Slices.Connection = closed;
    }

    public void Watch(FetchWait wait)
    {
        for (int i = 0; i < Count; i++)
            _parts[i].Partition?.Watch(wait);
    }

    public void Unwatch(FetchWait wait)
    {
        for (int i = 0; i < Count; i++)
            _parts[i].Partition?.Unwatch(wait);
    }

    public void Dispose()
    {
        for (int i = 0; i < Count; i++)
            _parts[i].Clear();

        (Count, AclVersion, PinnedImage, OmitsQuiet) = (0, null, null, false);
        pool.Return(this);
    }

    public void ReleaseRecords()
    {
        for (int i = 0; i < Count; i++)
            _parts[i].Slices.Clear();
    }
}
