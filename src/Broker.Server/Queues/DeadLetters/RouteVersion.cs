using Broker.Metadata;
using Broker.Metadata.Exchanges;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// Counts the metadata changes that can give a group's dead letters another route, so that other changes cost nothing
/// however many letters wait. It misses queues that a letter's own key names, which a periodic review finds. Not
/// thread-safe.
/// </summary>
internal sealed class RouteVersion(SharePartition share)
{
    private long _index = -1;
    private long _version;
    private QueueRules? _rules;
    private object?[] _parts = [];

    public long At(ClusterImage image)
    {
        if (image.Index == _index)
            return _version;
        QueueRules rules = share.Store.ConfigOf(share.Group, image);
        object?[] parts = [image.Access.Acls, image.Protections];
        if (rules.DeadLetterExchange is { } exchange && image.FindQueue(rules.Declaration)?.Declaration is { } queue)
        {
            parts =
            [
                .. parts, .. Routes.ExchangesFrom(image, queue.VirtualHost, exchange),
                exchange == "" && rules.DeadLetterRoutingKey is { } key
                    ? image.FindQueue(queue.VirtualHost, key)?.Declaration
                    : null,
            ];
        }

        _version += rules == _rules && parts.SequenceEqual(_parts, ReferenceEqualityComparer.Instance) ? 0 : 1;
        (_index, _rules, _parts) = (image.Index, rules, parts);
        return _version;
    }
}
