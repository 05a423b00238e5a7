using System.IO.Pipelines;
using Broker.Model;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class InboundStreamTests
{
    [Fact]
    public async Task A_peer_may_be_silent_before_a_request_but_not_within_it()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var pipe = new Pipe();
        TimeSpan timeout = TimeSpan.FromMilliseconds(4);
        await using var stream = new InboundStream(
            pipe.Reader.AsStream(), new BrokerId(2), timeout, TimeProvider.System);

        Task first = stream.ReadExactlyAsync(new byte[1], token).AsTask();
        await Task.Delay(20 * timeout, token);
        await pipe.Writer.WriteAsync(new byte[1], token);
        await first;

        await Assert.ThrowsAsync<IOException>(() => stream.ReadExactlyAsync(new byte[1], token).AsTask());
    }
}
