using Broker.Server.Queues.State;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Server.Tests.Queues.State;

public sealed class RangeMapProperties
{
    [Property(MaxTest = 200)]
    public void It_matches_an_array_and_merges_equal_neighbours((byte First, byte Length, byte Value)[] changes)
    {
        var map = new RangeMap<int>(chunkSize: 4);
        int[] model = new int[300];
        foreach ((byte first, byte size, byte kind) in changes)
        {
            (int length, int value) = (size % 20, kind % 4);
            model.AsSpan(first, length).Fill(value);
            if (value == 0)
                map.Remove(first, first + length);
            else
                map.Set(first, first + length, value);

            int[] actual = new int[model.Length];
            foreach (OffsetRun<int> run in map.Clone())
                actual.AsSpan((int)run.First, (int)run.Length).Fill(run.Value);
            Assert.Equal(model, actual);
            Assert.Equal(model.Count(each => each != 0), map.Length);
            Assert.Equal(model.Where((each, i) => each != 0 && each != model[i + 1]).Count(), map.Count);
        }
    }
}
