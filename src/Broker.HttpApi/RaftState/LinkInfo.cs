using Broker.Protocol.Admin.Health;

namespace Broker.HttpApi.RaftState;

internal sealed record LinkInfo(int From, int To, bool Up, double? RoundTripMs, int? Relay)
{
    public static LinkInfo Of(LinkStatus link) =>
        new(link.From.Value, link.To.Value, link.IsUp, link.RoundTrip?.TotalMilliseconds, link.Relay?.Value);
}

internal sealed record LinkList(IReadOnlyList<LinkInfo> Items);
