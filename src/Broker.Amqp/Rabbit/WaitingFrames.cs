using Broker.Amqp.Connections;

namespace Broker.Amqp.Rabbit;

/// <summary>The frames behind a channel's slow method. They count towards the connection's backlog.</summary>
internal sealed class WaitingFrames(ConnectionHost host)
{
    private const int FrameCost = 64;

    private readonly Queue<RabbitFrame> _frames = [];
    private bool _hasSettlements;

    public bool IsEmpty => _frames.Count == 0;

    public void Add(in RabbitFrame frame)
    {
        _frames.Enqueue(frame with { Payload = frame.Payload.ToArray() });
        host.Inbound.Add(FrameCost + frame.Payload.Count);
        if (_hasSettlements || !IsSettlement(frame))
            return;
        _hasSettlements = true;
        host.Stream.Progress.Set();
    }

    public bool TryTake(out RabbitFrame frame)
    {
        if (!_frames.TryDequeue(out frame))
            return false;
        Release(frame);
        return true;
    }

    /// <summary>Takes the acks, nacks and rejects up to the first method that changes their meaning.</summary>
    public List<RabbitFrame> TakeSettlements()
    {
        List<RabbitFrame> taken = [];
        bool mayOvertake = true;
        for (int left = _hasSettlements ? _frames.Count : 0; left > 0; left--)
        {
            RabbitFrame frame = _frames.Dequeue();
            mayOvertake &= frame.Method
                is not (Method.TxSelect or Method.ChannelClose or Method.BasicRecover or Method.BasicRecoverAsync);
            if (mayOvertake && IsSettlement(frame))
                taken.Add(frame);
            else
                _frames.Enqueue(frame);
        }

        _hasSettlements = false;
        taken.ForEach(Release);
        return taken;
    }

    public void Clear()
    {
        while (_frames.TryDequeue(out RabbitFrame frame))
            Release(frame);
        _frames.TrimExcess();
    }

    private static bool IsSettlement(in RabbitFrame frame) =>
        frame.Method is Method.BasicAck or Method.BasicNack or Method.BasicReject;

    private void Release(RabbitFrame frame)
    {
        host.Inbound.Add(-FrameCost - frame.Payload.Count);
        host.Stream.Progress.Set();
    }
}
