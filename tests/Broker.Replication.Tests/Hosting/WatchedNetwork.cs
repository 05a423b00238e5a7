using Broker.Model;
using Broker.Raft;
using MessagePack;

namespace Broker.Replication.Tests.Hosting;

/// <summary>Shows each append to the test before it is sent. The test can delay or break its connection.</summary>
internal sealed class WatchedNetwork : IPeerNetwork
{
    private readonly TcpPeerNetwork _network = new();

    public Func<SentAppend, Task> BeforeAppend { get; set; } = _ => Task.CompletedTask;

    public async ValueTask<IPeerConnection> ConnectAsync(HostAndPort address, CancellationToken token) =>
        new Connection(this, address, await _network.ConnectAsync(address, token));

    public IPeerListener Listen(HostAndPort bind) => _network.Listen(bind);

    internal sealed record SentAppend(HostAndPort To, object Connection, RaftMessage Message, int Bytes);

    private sealed class Connection(WatchedNetwork network, HostAndPort to, IPeerConnection inner) : IPeerConnection
    {
        public string Remote => inner.Remote;

        public async ValueTask SendAsync(IReadOnlyList<PeerFrame> frames, CancellationToken token)
        {
            foreach (PeerFrame frame in frames.Where(frame => frame.Kind == PeerFrameKind.Entries))
                await network.BeforeAppend(new(to, this, MessageOf(frame), frame.PayloadLength));
            await inner.SendAsync(frames, token);
        }

        public ValueTask<ReceivedFrame?> ReceiveAsync(int maxLength, CancellationToken token) =>
            inner.ReceiveAsync(maxLength, token);

        public Stream DetachStream() => inner.DetachStream();

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        private static RaftMessage MessageOf(PeerFrame frame)
        {
            var reader = new MessagePackReader(frame.Head[PeerFrame.PrefixSize..]);
            return GroupMessageCodec.Read(ref reader, BrokerId.None, BrokerId.None).Message;
        }
    }
}
