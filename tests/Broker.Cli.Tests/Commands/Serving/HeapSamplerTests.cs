using Broker.Cli.Commands.Serving;
using Broker.Storage;
using Xunit;

namespace Broker.Cli.Tests.Commands.Serving;

public sealed class HeapSamplerTests
{
    [Theory]
    [InlineData(460, 45, 384)]
    [InlineData(460, 160, 300)]
    [InlineData(460, 400, 192)]
    [InlineData(0, 400, 384)]
    public void Memory_outside_the_heap_lowers_its_limit(long available, long outside, long expected) =>
        Assert.Equal(expected, HeapSampler.LimitOf(384, available, outside));

    [Theory]
    [InlineData(300, 128, null)]
    [InlineData(330, 128, 1.0)]
    [InlineData(330, 320, 10.0)]
    [InlineData(450, 448, 3.5)]
    public void Collections_start_only_near_the_limit(long usedMiB, long liveMiB, double? seconds)
    {
        var pressure = new HeapPressure();
        pressure.Sample(512 << 20, usedMiB << 20, liveMiB << 20, TimeSpan.Zero);

        Assert.Equal(seconds, HeapSampler.CollectionInterval(pressure, usedMiB << 20, liveMiB << 20)?.TotalSeconds);
    }
}
