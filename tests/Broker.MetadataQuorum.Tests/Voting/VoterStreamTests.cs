using System.IO.Pipelines;
using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.MetadataQuorum.Tests.Voting;

public sealed class VoterStreamTests
{
    [Fact]
    public async Task A_read_outlasts_the_timeout_exactly_as_long_as_the_peer_is_reachable()
    {
        using var files = new PosixFileSystem();
        var peer = new FadingPeer(responses: 5);
        await using var stream = new VoterStream(
            new Pipe().Reader.AsStream(),
            new BrokerId(2),
            TimeSpan.FromMilliseconds(4),
            new QuorumEnvironment(peer, files, TimeProvider.System, new Random(1), NullLoggerFactory.Instance));

        await Assert.ThrowsAsync<IOException>(
            () => stream.ReadExactlyAsync(new byte[1], TestContext.Current.CancellationToken).AsTask());

        Assert.Equal(6, peer.Calls);
    }

    private sealed class FadingPeer(int responses) : IMetadataPeerChannel
    {
        public int Calls { get; private set; }

        public ValueTask<ReadOnlyMemory<byte>?> CallAsync(
            BrokerId peer, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation) =>
            ValueTask.FromResult<ReadOnlyMemory<byte>?>(++Calls <= responses ? request : null);

        public ValueTask<Stream> OpenAsync(BrokerId voter, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public void Serve(IMetadataPeerService service) => throw new NotSupportedException();
    }
}
