using Broker.Server.Services.Exchanges;

namespace Broker.Server.Messaging.Channels;

/// <summary>A delivery that the client has not acknowledged.</summary>
internal readonly record struct HeldDelivery(ulong Tag, ChannelConsumer Consumer, Delivery Delivery);

/// <summary>
/// A channel's delivery tags and prefetch. A tag stays valid until the client uses it, even if its lock was lost or its
/// queue deleted. Not thread-safe.
/// </summary>
internal sealed class ChannelDeliveries
{
    private readonly SortedDictionary<ulong, HeldDelivery> _held = [];
    private ulong _lastTag;
    private int _prefetch;
    private int _sharedPrefetch;
    private int _shared;

    /// <summary>Including those that are cancelled, until their deliveries are settled.</summary>
    public List<ChannelConsumer> Consumers { get; } = [];

    public ulong NextTag() => ++_lastTag;

    public void Add(HeldDelivery held) => _held.Add(held.Tag, held);

    /// <summary>Removes a delivery, or all up to it. With <paramref name="multiple"/>, 0 stands for all.</summary>
    public List<HeldDelivery> Take(ulong tag, bool multiple)
    {
        if (!_held.TryGetValue(tag, out HeldDelivery last) && !(multiple && tag == 0))
            throw new ReplyException(ReplyCode.PreconditionFailed, $"unknown delivery tag {tag}");
        List<HeldDelivery> taken = multiple ? [.. _held.Values.TakeWhile(each => tag == 0 || each.Tag <= tag)] : [last];
        foreach (HeldDelivery each in taken)
            _held.Remove(each.Tag);
        return taken;
    }

    /// <param name="count">0 for no limit. It also applies to the running consumers.</param>
    public void SetPrefetch(int count, bool isShared)
    {
        (_prefetch, _sharedPrefetch) = isShared ? (_prefetch, count) : (count, _sharedPrefetch);
        Consumers.ForEach(static each => each.UpdateCredit());
    }

    public long CreditFor(int unacknowledged) => Math.Max(0, Math.Min(
        _prefetch == 0 ? long.MaxValue : _prefetch - unacknowledged,
        _sharedPrefetch == 0 ? long.MaxValue : _sharedPrefetch - _shared));

    /// <summary>Notes a change in the number of a consumer's unacknowledged deliveries.</summary>
    public void Count(ChannelConsumer consumer, int change)
    {
        _shared += change;
        if (_sharedPrefetch == 0)
        {
            consumer.UpdateCredit();
            return;
        }

        // The consumer that has just had its turn is woken last.
        if (change > 0 && Consumers.Remove(consumer))
            Consumers.Add(consumer);
        Consumers.ForEach(static each => each.UpdateCredit());
    }
}
