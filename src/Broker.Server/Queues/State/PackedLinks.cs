using static Broker.Server.Queues.State.IndexBlock;

namespace Broker.Server.Queues.State;

/// <summary>
/// The compressed form of an index block's marks and successors, which exists only in memory. A bitmap lists the live
/// records. Each then has a varint: its link, and whether a new mark and a repeat count follow. A link is 0 for none,
/// the number of live records to a successor in the block, or else the successor's distance from the block's start.
/// So the records of one waiting group take a few bytes together, however they are scattered.
/// </summary>
internal static class PackedLinks
{
    private const int HasMark = 1;
    private const int HasRepeats = 2;
    private const int FlagBits = 2;
    private const int BitmapBytes = Size / 8;
    private const int MaxRecordBytes = 12;

    public static byte[] Pack(long first, byte[] marks, long[] successors)
    {
        Span<byte> packed = stackalloc byte[BitmapBytes + (Size * MaxRecordBytes)];
        Span<byte> rankOf = stackalloc byte[Size], live = stackalloc byte[Size];
        Span<long> links = stackalloc long[Size];
        packed[..BitmapBytes].Clear();
        int count = 0;
        for (int i = 0; i < Size; i++)
        {
            if (!IsLive(marks[i]))
                continue;
            packed[i / 8] |= (byte)(1 << (i % 8));
            (rankOf[i], live[count]) = ((byte)count, (byte)i);
            count++;
        }

        for (int rank = 0; rank < count; rank++)
        {
            long distance = successors[live[rank]] - first;
            links[rank] = distance <= 0 ? 0 : distance < Size ? rankOf[(int)distance] - rank : distance;
        }

        int length = BitmapBytes;
        for (int rank = 0, end, previous = -1; rank < count; rank = end)
        {
            byte mark = marks[live[rank]];
            end = rank + 1;
            while (end < count && links[end] == links[rank] && marks[live[end]] == mark)
                end++;
            long token = (links[rank] << FlagBits)
                + (mark == previous ? 0 : HasMark) + (end > rank + 1 ? HasRepeats : 0);
            for (; token >= 0x80; token >>= 7)
                packed[length++] = (byte)((token & 0x7f) | 0x80);
            packed[length++] = (byte)token;
            if (mark != previous)
                packed[length++] = mark;
            if (end > rank + 1)
                packed[length++] = (byte)(end - rank - 1);
            previous = mark;
        }

        return packed[..length].ToArray();
    }

    /// <param name="successors">Cleared.</param>
    public static void Unpack(byte[] packed, long first, byte[] marks, long[] successors)
    {
        Span<byte> live = stackalloc byte[Size];
        int count = 0;
        for (int i = 0; i < Size; i++)
        {
            if ((packed[i / 8] & (1 << (i % 8))) != 0)
                live[count++] = (byte)i;
        }

        Array.Fill(marks, (byte)(RecordTraits.DefaultPriority | Finished));
        byte mark = 0;
        for (int rank = 0, at = BitmapBytes; rank < count;)
        {
            long token = packed[at] & 0x7f;
            for (int shift = 7; packed[at++] >= 0x80; shift += 7)
                token |= (long)(packed[at] & 0x7f) << shift;
            mark = (token & HasMark) != 0 ? packed[at++] : mark;
            long link = token >> FlagBits;
            for (int end = rank + 1 + ((token & HasRepeats) != 0 ? packed[at++] : 0); rank < end; rank++)
            {
                marks[live[rank]] = mark;
                successors[live[rank]] = link == 0 ? 0 : first + (link < Size ? live[rank + (int)link] : link);
            }
        }
    }
}
