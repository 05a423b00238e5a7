using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Server.Controller;
using Broker.Server.Partitions.Teams;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Security;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>The exchange through which a message was published, and by whom.</summary>
internal readonly record struct MessageOrigin(CallContext Publisher, string Host, string Exchange);

/// <summary>
/// Keeps a team at its byte limit from holding up the exchanges of other teams (decision 0123). The team does not get
/// its copies of their messages, which are counted instead. In doubt, the publisher is held up. Thread-safe.
/// </summary>
internal sealed class FullTeams(IClusterView cluster, TeamBytes bytes, Authorizer authorizer, TimeProvider time)
{
    /// <summary>The targets without those of other teams that are full.</summary>
    /// <param name="counts">False if the message is going to be routed again.</param>
    public RouteTarget[] Exclude(RouteTarget[] targets, in MessageOrigin origin, bool counts = true)
    {
        if (!IsAnyOf(bytes.MaybeFull, targets))
            return targets;
        Team[] full = Array.FindAll(bytes.MaybeFull, bytes.IsFull);
        List<RouteTarget> kept = [];
        foreach (RouteTarget target in targets)
        {
            if (target.Topic is not { } topic || FindOther(full, topic.Name, origin) is not { } team)
                kept.Add(target);
            else if (counts)
                bytes.Of(team).CountDrop(time.GetTimestamp());
        }

        return [.. kept];
    }

    /// <summary>For a copy that was routed before this broker knew of the limit. Returns whether to drop it.</summary>
    public bool TryDrop(string topic, RouteError error, in MessageOrigin origin)
    {
        Team[] full = [.. cluster.Image.TeamsOf(topic).Where(each => TeamGate.IsRefusalOf(each, error.Message))];
        if (FindOther(full, topic, origin) is not { } team)
            return false;
        bytes.Of(team).CountDrop(time.GetTimestamp());
        return true;
    }

    // Runs for every message, so it allocates nothing.
    private static bool IsAnyOf(Team[] teams, RouteTarget[] targets)
    {
        foreach (Team team in teams)
        {
            foreach (RouteTarget target in targets)
            {
                if (target.Topic is { } topic && team.Contains(topic.Name))
                    return true;
            }
        }

        return false;
    }

    /// <summary>
    /// The exchange is another team's if it has that team's prefix, or if its owner publishes and may not write to the
    /// topic. The default exchange is no team's: its publisher names the queue.
    /// </summary>
    private Team? FindOther(Team[] full, string topic, in MessageOrigin origin)
    {
        string exchange = TopologyNames.PrefixOf(origin.Host) + origin.Exchange;
        Team[] owners = Array.FindAll(full, team => team.Contains(topic));
        if (origin.Exchange == "" || owners is [] || Array.Exists(owners, team => team.Contains(exchange)))
            return null;
        Resource resource = Resource.Exchange(exchange) with { Declared = (origin.Host, origin.Exchange) };
        bool isOfOther = cluster.Image.TeamsOf(exchange).Any(team => !team.Contains(topic))
            || (authorizer.Allows(origin.Publisher, AclOperation.Delete, resource)
                && !authorizer.Allows(origin.Publisher, AclOperation.Write, Resource.Topic(topic)));
        return isOfOther ? owners[0] : null;
    }
}
