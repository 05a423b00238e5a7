using Broker.Client;
using Broker.Model;
using Broker.Server.Network;
using Broker.Simulation.Network;
using Broker.Simulation.Time;
using Broker.Simulation.Worlds.Sites;

namespace Broker.Simulation.Tests.Workflows;

/// <summary>A process that runs the real SDK on the simulated clock and network.</summary>
/// <param name="host">Its IP address, which ACLs can name.</param>
internal sealed class ClientProcess(EventQueue queue, string host)
{
    private readonly List<ClientEnd> _connections = [];

    public Life Life { get; } = new($"client {host}", queue);

    /// <summary>The number of requests that it has sent.</summary>
    public int Steps { get; private set; }

    /// <summary>What the command would print.</summary>
    public List<string> Output { get; } = [];

    public void Report(string line)
    {
        Output.Add(line);
        queue.Trace.Note(queue.Now, Life.Name, line);
    }

    public BrokerClient Connect(Site site) => BrokerClient.Create(new()
    {
        BootstrapServers = [.. site.Ids.Select(ClientNetwork.AddressOf)],
        Clock = new SimulatedTime(queue, Life),
        Random = new Random(queue.Random.Next()),
        OpenTunnel = (address, token) => OpenAsync(site, address, token),
    });

    public Task<T> Start<T>(Func<Task<T>> program)
    {
        TaskCompletionSource<Task<T>> started = new();
        queue.After(1, Life, "start", () => started.SetResult(program()));
        queue.RunUntil(long.MaxValue, () => started.Task.IsCompleted);
        return started.Task.GetAwaiter().GetResult();
    }

    /// <summary>The requests in flight arrive or are lost.</summary>
    public void Kill()
    {
        Life.End();
        foreach (ClientEnd end in _connections)
        {
            if (queue.Chance(0.5))
                end.Abort();
            else
                Array.ForEach([end, end.Other], each => each.Break());
        }
    }

    private async Task<Stream> OpenAsync(Site site, HostAndPort address, CancellationToken token)
    {
        BrokerId broker = site.Ids.Single(id => ClientNetwork.AddressOf(id) == address);
        try
        {
            _connections.Add(await site.ClientNetwork.ConnectAsync(host, Life, broker).WaitAsync(token));
            return new Connection(this, _connections[^1]);
        }
        catch (ClientLostException refused)
        {
            throw new IOException(refused.Message);
        }
    }

    private sealed class Connection(ClientProcess process, ClientEnd end) : Stream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => Length; set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            try
            {
                return await end.ReceiveAsync(buffer);
            }
            catch (ClientLostException lost)
            {
                throw new IOException(lost.Message);
            }
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
        {
            if (end.IsBroken)
                throw new IOException("the connection is broken");
            process.Steps++;
            end.Send(buffer.ToArray());
            return ValueTask.CompletedTask;
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public override void Flush() => throw new NotSupportedException();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            end.Dispose();
            base.Dispose(disposing);
        }
    }
}
