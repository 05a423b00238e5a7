using System.Buffers.Binary;
using System.Threading.Channels;

namespace Broker.Client.Tests.Threads;

/// <summary>A client's connection to a scripted broker, which serves each request as it is written.</summary>
internal sealed class MemoryConnection(ScriptedBroker broker, Lock serving) : MemoryStream
{
    private readonly Channel<byte[]> _responses = Channel.CreateUnbounded<byte[]>();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[] _request = [];
    private byte[]? _held;
    private ReadOnlyMemory<byte> _unread;

    /// <summary>Writes wait, as they do for a broker that has stopped reading.</summary>
    public bool IsFull { get; set; }

    /// <summary>Delays a write of so many bytes.</summary>
    public Func<int, Task> Transmit { get; set; } = _ => Task.CompletedTask;

    public bool IsDisposed { get; private set; }

    public void Disconnect()
    {
        _ended.TrySetResult();
        _responses.Writer.TryComplete();
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
    {
        await Task.Yield();
        await Transmit(buffer.Length);
        if (IsFull || _ended.Task.IsCompleted)
        {
            await _ended.Task;
            throw new IOException("The connection has ended.");
        }

        _request = [.. _request, .. buffer.Span];
        if (_request.Length < sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(_request))
            return;

        lock (serving)
        {
            Respond();
            (_held, _request) = (broker.Answer(_request[sizeof(int)..], out bool waits), []);
            if (!waits)
                Respond();
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellationToken)
    {
        if (_unread.IsEmpty && await _responses.Reader.WaitToReadAsync(cancellationToken))
            _unread = await _responses.Reader.ReadAsync(cancellationToken);
        int count = Math.Min(destination.Length, _unread.Length);
        _unread[..count].CopyTo(destination);
        _unread = _unread[count..];
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        IsDisposed = true;
        Disconnect();
        base.Dispose(disposing);
    }

    private void Respond()
    {
        if (_held is not null)
            _responses.Writer.TryWrite(_held);
        _held = null;
    }
}
