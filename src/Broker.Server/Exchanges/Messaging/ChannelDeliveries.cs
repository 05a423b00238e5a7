using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>A delivery that the client has not acknowledged.</summary>
internal readonly record struct HeldDelivery(ulong Tag, ChannelConsumer Consumer, Delivery Delivery);

/// <summary>
/// A channel's delivery tags and prefetch. A tag stays valid until the client uses it, even if its lock was lost or its
/// queue deleted. Not thread-safe.
/// </summary>
/// <remarks>
/// The consumers race for a shared prefetch only while it suffices. One that finds it used up is busy, until its queue
/// is empty. Free places are dealt to the busy ones in turn, so a nearby queue cannot take them all.
/// </remarks>
internal sealed class ChannelDeliveries
{
    private readonly SortedDictionary<ulong, HeldDelivery> _held = [];

    /// <summary>In the order of their next turn, with the places that they have been dealt.</summary>
    private readonly OrderedDictionary<ChannelConsumer, int> _busy = [];
    private ulong _lastTag;
    private int _prefetch;
    private int _sharedPrefetch;
    private int _shared;
    private int _undealt;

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
        _busy.Clear();
        Deal();
    }

    public (long Credit, SharedCredit Sharing) CreditFor(ChannelConsumer consumer) =>
        _sharedPrefetch == 0 ? (OwnCreditOf(consumer), SharedCredit.None)
        : _busy.TryGetValue(consumer, out int dealt) ? (dealt, _busy.Count > 1 ? SharedCredit.Yields : default)
        : OwnCreditOf(consumer) is > 0 and long own ? (Math.Min(own, _undealt), SharedCredit.Watches)
        : (0, SharedCredit.None);

    /// <summary>Notes a change in the number of a consumer's unacknowledged deliveries.</summary>
    public void Count(ChannelConsumer consumer, int change)
    {
        _shared += change;
        if (_sharedPrefetch == 0)
        {
            consumer.UpdateCredit();
            return;
        }

        if (change > 0 && _busy.TryGetValue(consumer, out int dealt))
            _busy[consumer] = Math.Max(0, dealt - change);
        else if (change > 0 && _undealt <= change)
            _busy.Add(consumer, 0);
        Deal();
    }

    public void SetBusy(ChannelConsumer consumer, bool isBusy)
    {
        if (isBusy ? _sharedPrefetch > 0 && consumer.IsActive && _busy.TryAdd(consumer, 0) : _busy.Remove(consumer))
            Deal();
    }

    private long OwnCreditOf(ChannelConsumer consumer) =>
        _prefetch == 0 ? long.MaxValue : Math.Max(0, _prefetch - consumer.Unacknowledged);

    private void Deal()
    {
        _undealt = Math.Max(0, _sharedPrefetch - _shared - _busy.Values.Sum());
        for (int full = 0; _undealt > 0 && full < _busy.Count;)
        {
            (ChannelConsumer next, int dealt) = _busy.GetAt(0);
            int more = dealt < OwnCreditOf(next) ? 1 : 0;
            _busy.RemoveAt(0);
            _busy.Add(next, dealt + more);
            (_undealt, full) = (_undealt - more, more > 0 ? 0 : full + 1);
        }

        Consumers.ForEach(static each => each.UpdateCredit());
    }
}
