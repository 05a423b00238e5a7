using System.Buffers.Text;
using System.Collections;
using System.Globalization;
using Broker.Model;

namespace Broker.Client.Membership;

/// <summary>
/// What a commit passes to the partition's next owner, as <c>broker-sdk/1:OFFSET:PARTITIONS:BITMAP</c>. Text in another
/// form, or written for another offset, is ignored.
/// </summary>
/// <param name="InitialPartitions">The topic's partition count when the group began to read it.</param>
/// <param name="Completed">Sorted offsets, from the committed one on, that are already processed.</param>
internal readonly record struct CommitMetadata(int? InitialPartitions, long[] Completed)
{
    private const string Prefix = "broker-sdk/1";

    // Fits the default offset.metadata.max.bytes of 4096. Records beyond it are processed again.
    private const int MaxBits = 24_000;

    public static CommitMetadata Parse(string text, Offset committed)
    {
        if (text.Split(':') is not [Prefix, var offset, var partitions, var bitmap]
            || offset != committed.Value.ToString(CultureInfo.InvariantCulture) || !Base64.IsValid(bitmap))
        {
            return new(null, []);
        }

        BitArray bits = new(Convert.FromBase64String(bitmap));
        return new(
            int.TryParse(partitions, NumberStyles.None, CultureInfo.InvariantCulture, out int count) ? count : null,
            [.. Enumerable.Range(0, bits.Length).Where(bits.Get).Select(index => committed.Value + index)]);
    }

    /// <summary>Empty if there is nothing to pass on.</summary>
    public string Format(Offset committed)
    {
        long[] bits = [.. Completed.Select(offset => offset - committed.Value).Where(bit => bit is >= 0 and < MaxBits)];
        if (bits.Length == 0 && InitialPartitions is null)
            return "";
        byte[] bitmap = new byte[bits.Length == 0 ? 0 : (bits[^1] / 8) + 1];
        foreach (long bit in bits)
            bitmap[bit / 8] |= (byte)(1 << (int)(bit % 8));
        return $"{Prefix}:{committed.Value}:{InitialPartitions}:{Convert.ToBase64String(bitmap)}";
    }
}
