using Broker.Amqp.Connections;
using Broker.Amqp.Wire;
using Broker.Server.Network;
using Broker.Server.Queues.Messaging;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Tests.Support;

/// <summary>A scripted client, and the transport of its connection. Each call runs the broker until it rests.</summary>
internal sealed class Peer : IClientTransport
{
    private readonly Rig _rig;
    private readonly Queue<byte> _toBroker = [];
    private readonly Signal _changed = new();
    private readonly Dictionary<uint, uint> _deliveryCounts = [];
    private uint _nextHandle;
    private uint _nextDelivery;
    private uint _transfers;

    public Peer(Rig rig)
    {
        _rig = rig;
        Connection = new ConnectionHost(this, rig.Services);
        Connection.Start();
    }

    public ConnectionHost Connection { get; }

    /// <summary>The frames from the broker that the test has not taken.</summary>
    public List<InboundFrame> Inbox { get; } = [];

    public List<byte[]> Headers { get; } = [];

    /// <summary>Everything that this client has sent.</summary>
    public List<byte[]> Transcript { get; } = [];

    public uint Window { get; set; }

    public bool Reads { get; set; } = true;

    public bool IsAborted { get; private set; }

    public bool HasEnded => Connection.Completion.IsCompleted;

    public string RemoteAddress => "192.0.2.1";

    public static Source From(string address, string? selector = null, params string[] capabilities) => new()
    {
        Address = address,
        Capabilities = capabilities.Length == 0 ? null : new([.. capabilities.Select(each => new AmqpSymbol(each))]),
        FilterSet = selector is null ? null : new() { { "s", new DescribedType(0x0000468C00000004UL, selector) } },
    };

    public Peer Open(string container, uint window, uint maxFrame, uint? idle, string? product = null)
    {
        Window = window;
        Write([.. Frames.AmqpHeader]);
        Fields? named = product is null ? null : new() { ["product"] = product };
        Send(new Open { ContainerId = container, MaxFrameSize = maxFrame, IdleTimeOut = idle, Properties = named });
        Send(new Begin { NextOutgoingId = 0, IncomingWindow = window, OutgoingWindow = 100_000 });
        Take<Open>();
        Take<Begin>();
        return this;
    }

    public void Write(byte[] bytes)
    {
        Transcript.Add(bytes);
        Array.ForEach(bytes, _toBroker.Enqueue);
        _changed.Set();
        _rig.Run();
    }

    public void Send(Performative command, byte[]? payload = null)
    {
        var frame = new WireBuffer();
        Frames.Write(frame, 0, command);
        frame.Raw(payload ?? []);
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(frame.Written, frame.Length);
        Write([.. frame.Written]);
    }

    public T Take<T>()
    {
        int index = Inbox.FindIndex(frame => frame.Command is T);
        Assert.True(index >= 0, $"No {typeof(T).Name} among: {string.Join(", ", Inbox.Select(each => each.Command))}");
        var command = (T)(object)Inbox[index].Command!;
        Inbox.RemoveAt(index);
        return command;
    }

    public bool Has<T>() => Inbox.Exists(frame => frame.Command is T);

    public uint Attach(Attach attach)
    {
        (attach.Handle, attach.LinkName) = (_nextHandle++, attach.LinkName ?? $"link-{_nextHandle}");
        Send(attach);
        return attach.Handle.Value;
    }

    public uint Sender(object? target) => Attach(new Attach
    {
        Role = false,
        InitialDeliveryCount = 0,
        Target = target is string address ? new Target { Address = address } : target ?? new Target(),
    });

    public uint Receiver(Source? source, uint credit = 0, string? name = null)
    {
        uint handle = Attach(new Attach { Role = true, Source = source, Target = new Target(), LinkName = name });
        Grant(handle, credit);
        return handle;
    }

    public void Grant(uint handle, uint credit, bool drain = false) => Send(new Flow
    {
        NextIncomingId = _transfers,
        IncomingWindow = Window,
        NextOutgoingId = 0,
        OutgoingWindow = 100_000,
        Handle = handle,
        DeliveryCount = _deliveryCounts.GetValueOrDefault(handle),
        LinkCredit = credit,
        Drain = drain,
    });

    public void Publish(uint handle, byte[] message, byte[]? transaction = null, bool settled = false)
    {
        byte[][] parts = [.. message.Chunk(60_000)];
        for (int i = 0; i < parts.Length; i++)
        {
            var transfer = new Transfer { Handle = handle, More = i < parts.Length - 1, Settled = settled };
            transfer.DeliveryId = i == 0 ? _nextDelivery++ : null;
            transfer.State = transaction is null ? null : new TransactionalState { TxnId = transaction };
            Send(transfer, parts[i]);
        }
    }

    /// <summary>Takes the complete messages that have arrived.</summary>
    public List<(uint Id, byte[] Message)> Deliveries()
    {
        int end = Inbox.FindLastIndex(frame => frame.Command is Transfer { More: false }) + 1;
        InboundFrame[] transfers = [.. Inbox[..end].Where(frame => frame.Command is Transfer)];
        Array.ForEach(transfers, frame => Inbox.Remove(frame));
        return [.. transfers.GroupBy(
            frame => ((Transfer)frame.Command!).DeliveryId!.Value,
            (id, frames) => (id, frames.SelectMany(frame => frame.Payload).ToArray()))];
    }

    public string[] Texts() => [.. Deliveries().Select(each => Sample.TextOf(each.Message))];

    public void Settle(uint id, DeliveryState? state, bool settled = true) =>
        Send(new Disposition { Role = true, First = id, State = state, Settled = settled });

    public void Detach(uint handle, bool closed = true) => Send(new Detach { Handle = handle, Closed = closed });

    public byte[] Declare(uint coordinator)
    {
        Publish(coordinator, Sample.Of(new AmqpValue { Value = new Declare() }));
        return [.. Assert.IsType<Declared>(TakeLastOutcome()).TxnId];
    }

    public DeliveryState? Discharge(uint coordinator, byte[] transaction, bool fail = false)
    {
        Publish(coordinator, Sample.Of(new AmqpValue { Value = new Discharge { TxnId = transaction, Fail = fail } }));
        return TakeLastOutcome();
    }

    /// <summary>The outcome of the last message that was sent, if it has one.</summary>
    public DeliveryState? TakeLastOutcome()
    {
        int index = Inbox.FindIndex(
            frame => frame.Command is Disposition { Role: true } settled && settled.Last == _nextDelivery - 1);
        DeliveryState? state = index < 0 ? null : ((Disposition)Inbox[index].Command!).State;
        Inbox.RemoveAll(frame => frame.Command is Disposition { Role: true });
        return state;
    }

    public async ValueTask<int> ReceiveAsync(Memory<byte> into)
    {
        while (_toBroker.Count == 0 && !IsAborted)
            await _changed.WaitAsync();
        int count = IsAborted ? throw new ClientLostException("aborted") : Math.Min(into.Length, _toBroker.Count);
        for (int i = 0; i < count; i++)
            into.Span[i] = _toBroker.Dequeue();
        return count;
    }

    public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
    {
        while (!Reads && !IsAborted)
            await _changed.WaitAsync();
        ArraySegment<byte> rest = IsAborted ? throw new ClientLostException("aborted") : segments[0].ToArray();
        while (rest.Count > 0)
        {
            bool isHeader = rest[0] == 'A';
            int size = isHeader ? Frames.HeaderBytes : Frames.SizeOf(rest);
            if (isHeader)
                Headers.Add([.. rest[..size]]);
            else
                Record(Frames.Read(rest[..size]));
            rest = rest[size..];
        }
    }

    public void AcknowledgeNow()
    {
    }

    public void BeginLast()
    {
    }

    public void Abort()
    {
        IsAborted = true;
        _changed.Set();
    }

    public void Dispose() => Abort();

    private void Record(InboundFrame frame)
    {
        Inbox.Add(frame);
        _transfers += frame.Command is Transfer ? 1u : 0;
        if (frame.Command is Transfer { More: false, Handle: { } handle })
            _deliveryCounts[handle] = _deliveryCounts.GetValueOrDefault(handle) + 1;
        if (frame.Command is Flow { Drain: true, Handle: { } drained, DeliveryCount: { } count })
            _deliveryCounts[drained] = count;
    }
}
