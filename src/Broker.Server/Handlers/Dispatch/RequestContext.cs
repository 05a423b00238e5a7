using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Access;
using Broker.Server.Services.Listings;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>The connection, header and buffers of a request.</summary>
/// <param name="Frame">The request's bytes. Only a handler that keeps its frame may read them.</param>
internal readonly record struct RequestContext(
    ClientSession Session, RequestFrame Frame, RequestHeader Header, MessageBuffers Buffers)
{
    public short Version => Header.ApiVersion;

    /// <summary>The listener that the client connected to. Responses give the brokers' addresses on it.</summary>
    public string Listener => Session.Client.Listener;

    public CallContext Call =>
        new(Session.Client.Principal, Session.Client.Address, Header.ClientId ?? "", Listener, Session.Closed)
        {
            IsAuthorized = Session.Client.IsAuthorized,
        };

    /// <summary>Null if no quota can apply to this request.</summary>
    public QuotaLimiter? Quotas { get; init; }

    public CallContext CallWithin(int timeoutMs) => Call with { Timeout = RequestTimeouts.Of(timeoutMs) };

    /// <summary>The caller disposes the result, or passes it to the response.</summary>
    public Listing NewListing(ListingMemory memory)
    {
        (ClientSession session, RequestFrame frame) = (Session, Frame);
        return new Listing(memory, session.Closed)
        {
            RequestBytes = Listing.WaitingBytes + frame.Length,
            UntilNext = () => session.UntilNextAsync(frame),
        };
    }

    /// <summary>How long a fetch may wait: not beyond the expiry of its login.</summary>
    public TimeSpan LongPollOf(int maxWaitMs)
    {
        TimeSpan wait = TimeSpan.FromMilliseconds(maxWaitMs);
        return Session.Sasl?.LimitWait(wait) ?? wait;
    }

    /// <summary>For a request that creates or deletes partitions.</summary>
    /// <param name="firstRetrying">The first version whose clients retry THROTTLING_QUOTA_EXCEEDED.</param>
    public CallContext CallToMutate(int timeoutMs, short firstRetrying) =>
        CallWithin(timeoutMs) with { RefusesOverQuota = Version >= firstRetrying };

    /// <summary>Mutes a client that was refused for its mutation quota, or that is too old to be refused.</summary>
    public void ThrottleMutations(in CallContext call, IEnumerable<ChangeResult> results)
    {
        if (!call.RefusesOverQuota || results.Any(each => each.Code == ErrorCode.ThrottlingQuotaExceeded))
            Charge(ClientQuota.ControllerMutationRate, 0);
    }

    /// <summary>Records usage, and mutes the connection if the client is now over its quota.</summary>
    public void Charge(string quota, double amount)
    {
        if (Quotas is not null && (!Session.Client.IsTunneled || quota == ClientQuota.RequestPercentage))
            Session.Mute.Extend(Quotas.Charge(Call, quota, amount), Quotas.Time);
    }
}
