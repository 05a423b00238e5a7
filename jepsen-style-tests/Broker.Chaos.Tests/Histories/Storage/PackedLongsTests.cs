using Broker.Chaos.Histories.Storage;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Chaos.Tests.Histories.Storage;

public sealed class PackedLongsTests
{
    [Property(MaxTest = 100, Replay = "(1,3)")]
    public void It_behaves_like_an_array_for_numbers_of_any_size(int seed, bool isZeroMissing)
    {
        Random dice = new(seed);
        long missing = isZeroMissing ? 0 : -1;
        long[] extremes = [long.MinValue, long.MaxValue, 0, -1];
        long[] expected = [.. Enumerable.Repeat(missing, 3000)];
        PackedLongs packed = new(missing);
        int bits = dice.Next(1, 64);
        for (int count = dice.Next(2000); count > 0; count--)
        {
            int index = dice.Next(2000);
            packed[index] = expected[index] = dice.Next(500) == 0
                ? extremes[dice.Next(extremes.Length)]
                : dice.NextInt64() >> dice.Next(bits, 64);
        }

        Assert.Equal(expected, Enumerable.Range(0, expected.Length).Select(index => packed[index]));
    }
}
