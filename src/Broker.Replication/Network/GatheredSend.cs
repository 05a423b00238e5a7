using System.Runtime.InteropServices;

namespace Broker.Replication;

/// <summary>Sends the slices of many frames with one system call.</summary>
internal sealed class GatheredSend(PolledSocket socket)
{
    // Below the kernel's 1,024 per call.
    private const int SlicesPerCall = 512;

    private readonly List<ArraySegment<byte>> _slices = [];

    public async ValueTask SendAsync(IReadOnlyList<PeerFrame> frames)
    {
        for (int i = 0; i < frames.Count; i++)
        {
            Add(frames[i].Head);
            IReadOnlyList<ReadOnlyMemory<byte>> payload = frames[i].Payload;
            for (int j = 0; j < payload.Count; j++)
            {
                if (_slices.Count >= SlicesPerCall)
                    await FlushAsync();
                Add(payload[j]);
            }

            if (_slices.Count >= SlicesPerCall)
                await FlushAsync();
        }

        if (_slices.Count > 0)
            await FlushAsync();
    }

    private void Add(ReadOnlyMemory<byte> slice)
    {
        if (slice.IsEmpty)
            return;

        if (!MemoryMarshal.TryGetArray(slice, out ArraySegment<byte> segment))
            throw new InvalidOperationException("Only slices of arrays can be sent.");

        _slices.Add(segment);
    }

    private async ValueTask FlushAsync()
    {
        try
        {
            await socket.SendAsync(_slices);
        }
        finally
        {
            _slices.Clear();
        }
    }
}
