using System.Numerics;
using System.Runtime.CompilerServices;

namespace Broker.Server.Queues.State;

/// <summary>One page of an <see cref="OffsetSet"/>: a bit for each of its offsets. Not thread-safe.</summary>
internal sealed class OffsetBitmap
{
    public const int Size = 64 * WordCount;

    private const int WordCount = 16;

    private Words _words;

    /// <summary>The number of set bits.</summary>
    public int Length { get; private set; }

    /// <summary>The number of stretches of set bits.</summary>
    public int Runs { get; private set; }

    public static OffsetBitmap Read(BinaryReader reader)
    {
        var read = new OffsetBitmap();
        for (int i = 0; i < WordCount; i++)
            read._words[i] = reader.ReadUInt64();
        read.Count(0, WordCount, 1);
        return read;
    }

    public void Write(BinaryWriter writer)
    {
        foreach (ulong word in _words)
            writer.Write(word);
    }

    public OffsetBitmap Clone(bool inverts)
    {
        var copy = new OffsetBitmap();
        for (int i = 0; i < WordCount; i++)
            copy._words[i] = inverts ? ~_words[i] : _words[i];
        copy.Count(0, WordCount, 1);
        return copy;
    }

    public void Fill(int first, int end, bool value)
    {
        // The bit after the range may become or cease to be the start of a run.
        (int firstWord, int endWord) = (first / 64, Math.Min(WordCount, (end / 64) + 1));
        Count(firstWord, endWord, -1);
        for (int i = firstWord; 64 * i < end; i++)
        {
            ulong mask = (ulong.MaxValue << Math.Max(0, first - (64 * i)))
                & (ulong.MaxValue >> Math.Max(0, (64 * i) + 64 - end));
            _words[i] = value ? _words[i] | mask : _words[i] & ~mask;
        }

        Count(firstWord, endWord, 1);
    }

    public bool IsSet(int bit) => ((_words[bit / 64] >> (bit % 64)) & 1) != 0;

    /// <summary>The next bit with a value, or <see cref="Size"/>.</summary>
    public int Find(int from, bool value)
    {
        ulong mask = ulong.MaxValue << (from % 64);
        for (int i = from / 64; i < WordCount; (i, mask) = (i + 1, ulong.MaxValue))
        {
            if (((value ? _words[i] : ~_words[i]) & mask) is not 0 and ulong found)
                return (64 * i) + BitOperations.TrailingZeroCount(found);
        }

        return Size;
    }

    private void Count(int firstWord, int endWord, int sign)
    {
        for (int i = firstWord; i < endWord; i++)
        {
            ulong word = _words[i], previous = (word << 1) | (i == 0 ? 0 : _words[i - 1] >> 63);
            Length += sign * BitOperations.PopCount(word);
            Runs += sign * BitOperations.PopCount(word & ~previous);
        }
    }

    [InlineArray(WordCount)]
    private struct Words
    {
        private ulong _first;
    }
}
