using System.Diagnostics;
using System.Threading.Channels;

namespace Broker.MetadataQuorum.Tests;

/// <summary>One end of a connection on a <see cref="FaultyNetwork"/>.</summary>
internal sealed class FaultyStream : Stream
{
    private readonly Channel<(long SentAt, byte[] Bytes)> _incoming = Channel.CreateUnbounded<(long, byte[])>();
    private readonly CancellationTokenSource _closed = new();
    private readonly FaultyNetwork _network;
    private readonly FaultyChannel _owner;
    private readonly (int From, int To) _link;
    private CancellationTokenRegistration _ending;
    private FaultyStream _other = null!;
    private ReadOnlyMemory<byte> _unread;
    private byte[] _request = [];

    private FaultyStream(FaultyNetwork network, FaultyChannel owner, (int From, int To) link) =>
        (_network, _owner, _link) = (network, owner, link);

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public static (Stream Dialled, Stream Accepted) Connect(FaultyNetwork network, FaultyChannel from, FaultyChannel to)
    {
        var dialled = new FaultyStream(network, from, (from.Self, to.Self));
        var accepted = new FaultyStream(network, to, dialled._link) { _other = dialled };
        dialled._other = accepted;
        dialled._ending = from.Ended.Register(dialled.Dispose);
        accepted._ending = to.Ended.Register(accepted.Dispose);
        return (dialled, accepted);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closed.Token);
        try
        {
            if (_unread.IsEmpty)
                _unread = _request = await ReceiveAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException("The connection is closed.");
        }

        int count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _owner.Step();
        if (_owner.Self == _link.To && _network.LosesResponse?.Invoke(_owner.Self, _request, buffer) == true)
            Dispose();
        return _other._incoming.Writer.TryWrite((Stopwatch.GetTimestamp(), buffer.ToArray()))
            ? ValueTask.CompletedTask
            : ValueTask.FromException(new IOException("The connection is closed."));
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _ending.Unregister();
        _other._incoming.Writer.TryComplete();
        _ = _closed.CancelAsync();
        base.Dispose(disposing);
    }

    private async Task<byte[]> ReceiveAsync(CancellationToken token)
    {
        (long sentAt, byte[] bytes) = await _incoming.Reader.WaitToReadAsync(token)
            ? await _incoming.Reader.ReadAsync(token)
            : (0, []);
        TimeSpan remaining = (_network.RoundTripOf(_link.From, _link.To) / 2) - Stopwatch.GetElapsedTime(sentAt);
        if (remaining > TimeSpan.Zero)
            await Task.Delay(remaining, token);
        await _network.UntilHealedAsync(_link.From, _link.To, token);
        return bytes;
    }
}
