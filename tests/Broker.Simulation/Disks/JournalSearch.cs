namespace Broker.Simulation.Disks;

/// <summary>Searches a file of the shared journal without the broker's code, which is what is being checked.</summary>
internal static class JournalSearch
{
    private const int HeaderSize = 4096;
    private const int PayloadSize = 496;

    /// <summary>Whether the bytes are in the leading sectors that carry the header's generation.</summary>
    public static bool Contains(ReadOnlySpan<byte> file, ReadOnlySpan<byte> bytes)
    {
        using var payload = new MemoryStream();
        for (int at = HeaderSize; at + Inode.Sector <= file.Length; at += Inode.Sector)
        {
            if (!file.Slice(at + PayloadSize, sizeof(long)).SequenceEqual(file.Slice(PayloadSize, sizeof(long))))
                break;
            payload.Write(file.Slice(at, PayloadSize));
        }

        return payload.GetBuffer().AsSpan(0, (int)payload.Length).IndexOf(bytes) >= 0;
    }
}
