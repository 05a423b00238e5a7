using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues.State;

public sealed class OffsetSetTests
{
    private const int Span = 6 * OffsetBitmap.Size;

    [Fact]
    public void It_matches_an_array_of_flags()
    {
        foreach (int seed in Search.Seeds(20))
        {
            (Random random, OffsetSet set, bool[] flags) = (new(seed), new(), new bool[Span]);
            for (int step = 0; step < 100; step++)
            {
                // Edges of words and pages are likely.
                int unit = random.GetItems([1, 1, 64, OffsetBitmap.Size], 1)[0];
                int first = random.Next(Span) / unit * unit;
                int end = Math.Min(Span, first + (random.Next(2) == 0 ? random.Next(4) : random.Next(3000)) * unit);
                bool value = random.Next(2) == 0;
                (value ? (Action<long, long>)set.Add : set.Remove)(first, end);
                Array.Fill(flags, value, first, end - first);

                set = (step % 10) switch { 3 => set.Clone(), 6 => Stored(set), _ => set };
                List<(long First, long End)> expected = RunsOf(flags, true);
                Assert.Equal(expected, RunsOf(set));
                Assert.Equal((flags.Count(flag => flag), expected.LastOrDefault().End), (set.Length, set.End));
                Assert.InRange(set.Count, expected.Count, expected.Count + (Span / OffsetBitmap.Size));
                Assert.Equal(RunsOf(flags, false), RunsOf(set.Complement()));
                Assert.Equal(flags[(first / 3)..end].Count(flag => flag), set.CountIn(first / 3, end));
                Assert.Equal(flags[first..].Count(flag => flag), set.CountIn(first, long.MaxValue));
            }
        }
    }

    [Fact]
    public void A_run_can_be_endless()
    {
        OffsetSet all = new OffsetSet().Complement();
        all.Remove(0, 5);

        Assert.True(all.TryFind(0, out OffsetRun<bool> run));
        Assert.Equal((5, long.MaxValue), (run.First, run.End));
        Assert.False(all.TryFind(long.MaxValue, out _));
        all.Remove(5, long.MaxValue);
        Assert.Equal((0, 0, 0), (all.Count, all.Length, all.Entries));
    }

    private static OffsetSet Stored(OffsetSet set)
    {
        using var bytes = new MemoryStream();
        set.Write(new BinaryWriter(bytes));
        bytes.Position = 0;
        return OffsetSet.Read(new BinaryReader(bytes));
    }

    private static List<(long, long)> RunsOf(OffsetSet set)
    {
        List<(long, long)> runs = [];
        foreach (OffsetRun<bool> run in set.Within(0, Span))
            runs.Add((run.First, run.End));
        return runs;
    }

    private static List<(long, long)> RunsOf(bool[] flags, bool value)
    {
        List<(long, long)> runs = [];
        for (int first = Array.IndexOf(flags, value), end; first >= 0; first = Array.IndexOf(flags, value, end))
        {
            end = Array.IndexOf(flags, !value, first) is >= 0 and int found ? found : Span;
            runs.Add((first, end));
        }

        return runs;
    }
}
