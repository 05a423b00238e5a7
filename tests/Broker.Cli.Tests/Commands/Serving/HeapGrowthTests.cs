using Broker.Cli.Commands.Serving;
using Xunit;

namespace Broker.Cli.Tests.Commands.Serving;

public sealed class HeapGrowthTests
{
    [Theory]
    [InlineData(50, 0, 0)]
    [InlineData(50, 1, 10)]
    [InlineData(800, 1, 0)]
    [InlineData(50, 100, 15)]
    public void Collections_follow_the_garbage_but_stay_rare(long liveMib, long garbageMibPerSample, int expected)
    {
        var growth = new HeapGrowth();
        (long garbage, int collections) = (0, 0);
        for (int sample = 0; sample < 90; sample++)
        {
            if (growth.IsCollectionDue((liveMib + (garbage += garbageMibPerSample)) << 20))
                (garbage, collections) = (0, collections + 1);
        }

        Assert.Equal(expected, collections);
    }
}
