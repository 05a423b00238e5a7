using Xunit;

namespace Broker.Storage.Tests.Files;

public sealed class FlushGateTests
{
    [Fact]
    public void A_failure_that_the_kernel_reports_once_reaches_every_later_caller()
    {
        var gate = new FlushGate();
        Assert.Throws<FlushFailedException>(() => gate.Run(error => throw new FlushFailedException(error), "EIO"));

        Assert.Equal("EIO", Assert.Throws<FlushFailedException>(() => gate.Run(_ => { }, 0)).Message);
    }
}
