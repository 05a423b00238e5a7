using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Network.Splicing;

/// <summary>
/// Sends the read cache's pages to one socket by reference, and everything else by copying. It holds the pages until
/// the client has acknowledged them, so that those of a stalled remote client count against the pool. A client on this
/// host acknowledges bytes before it reads them; the kernel then holds their pages. One send at a time; the other
/// members are thread-safe.
/// </summary>
internal sealed class SplicingSender(PolledSocket socket, SafeHandle handle) : IDisposable
{
    /// <summary>Less is cheaper to copy than to send with two more system calls.</summary>
    private const int MinRunBytes = 64 << 10;

    /// <summary>The kernel's cost for each segment is about that of copying this much.</summary>
    private const int MinAverageBytes = 8 << 10;

    private readonly List<ArraySegment<byte>> _copied = [];
    private readonly Lock _gate = new();

    /// <summary>Each buffer with the value of <see cref="_spliced"/> after its last byte, oldest first.</summary>
    private readonly List<(SharedBuffer Buffer, long End)> _held = [];

    private long _spliced;
    private bool _isDisposed;

    /// <summary>Whether any of the segments would be spliced.</summary>
    public static bool CanSplice(List<ArraySegment<byte>> segments)
    {
        for (int first = 0; first < segments.Count;)
        {
            if (RunAt(segments, first, out first) is not null)
                return true;
        }

        return false;
    }

    /// <summary>Sends all segments. Fails like the socket, or with <see cref="ClientLostException"/>.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
    {
        try
        {
            for (int first = 0; first < segments.Count;)
            {
                int sent = 0;
                if (RunAt(segments, first, out int end) is { } buffer)
                {
                    await FlushCopiedAsync();
                    sent = await SpliceAsync(buffer, segments, first, end);
                }

                for (; first < end; first++)
                {
                    int skipped = Math.Min(sent, segments[first].Count);
                    sent -= skipped;
                    if (skipped < segments[first].Count)
                        _copied.Add(segments[first][skipped..]);
                }
            }

            await FlushCopiedAsync();
        }
        finally
        {
            _copied.Clear();
        }
    }

    /// <summary>Releases the buffers that have left the socket's send queue.</summary>
    public void ReleaseAcknowledged()
    {
        lock (_gate)
        {
            if (_held.Count == 0)
                return;
            try
            {
                // The queue includes copied bytes, which can only delay a release.
                Release(_spliced - SplicePipe.UnacknowledgedBytes(handle));
            }
            catch (ObjectDisposedException)
            {
                Release(long.MaxValue);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Release(long.MaxValue);
        }
    }

    /// <summary>Finds the segments in the first one's buffer, and returns it if they are worth splicing.</summary>
    private static SharedBuffer? RunAt(List<ArraySegment<byte>> segments, int first, out int end)
    {
        SharedBuffer? buffer = SharedBuffer.FindSpliceable(segments[first]);
        long bytes = segments[first].Count;
        end = first + 1;
        while (buffer is not null && end < segments.Count && SharedBuffer.FindSpliceable(segments[end]) == buffer)
            bytes += segments[end++].Count;
        return bytes >= MinRunBytes && bytes / (end - first) >= MinAverageBytes ? buffer : null;
    }

    private async ValueTask FlushCopiedAsync()
    {
        if (_copied.Count > 0)
            await socket.SendAsync(_copied);
        _copied.Clear();
    }

    /// <summary>Returns how many bytes were sent, which may be fewer than all or none.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<int> SpliceAsync(SharedBuffer buffer, List<ArraySegment<byte>> segments, int first, int end)
    {
        if (SplicePipe.TryRent() is not { } pipe)
            return 0;
        int bytes = 0;
        try
        {
            bytes = pipe.Fill(CollectionsMarshal.AsSpan(segments)[first..end]);
            if (bytes == 0)
                return 0;
            buffer.RetainSpliced();
            await socket.SendAsync(static send => send.pipe.TryDrain(send.handle), (pipe, handle));
            return bytes;
        }
        finally
        {
            pipe.Return();
            if (bytes > 0)
                Hold(buffer, bytes);
        }
    }

    private void Hold(SharedBuffer buffer, int bytes)
    {
        lock (_gate)
        {
            _spliced += bytes;
            if (_isDisposed)
            {
                buffer.Release();
            }
            else if (_held.Count > 0 && _held[^1].Buffer == buffer)
            {
                _held[^1] = (buffer, _spliced);
                buffer.Release();
            }
            else
            {
                _held.Add((buffer, _spliced));
                ReleaseAcknowledged();
            }
        }
    }

    private void Release(long acknowledged)
    {
        int count = 0;
        while (count < _held.Count && _held[count].End <= acknowledged)
            _held[count++].Buffer.Release();
        _held.RemoveRange(0, count);
    }
}
