using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Services;

namespace Broker.Server.Admin.Restoring;

/// <summary>Keeps a restored queue from giving its jobs up sooner than it did at the backup point. Pure.</summary>
internal static class RestoredDeliveryLimit
{
    private const string Key = ShareConfigTable.DeliveryCountLimit;

    /// <summary>Adds the limit to the queue's group configs, if the brokers' default is lower now.</summary>
    /// <param name="limit">The effective one at the point.</param>
    /// <param name="existing">The configs that the group has now, which stay unless they are replaced.</param>
    /// <exception cref="AdminException">The limit is too high now, and the queue has no dead letters.</exception>
    public static void Keep(
        string name, int limit, Dictionary<string, string?> configs, IReadOnlyDictionary<string, string> existing,
        ShareGroupOptions current, bool hasDeadLetters, List<string> notes)
    {
        if (Effective() >= limit)
            return;

        configs[Key] = $"{limit}";
        if (Effective() >= limit)
        {
            notes.Add($"{name} keeps {Key}={limit}, because the brokers' default is now lower.");
            return;
        }

        string cause = $"{name} had {Key}={limit}, but {current.BoundsOf(Key)!.MaxKey} is now {Effective()}";
        if (!hasDeadLetters)
            throw new AdminException(ErrorCode.PolicyViolation, $"{cause}, so it would discard jobs sooner. Raise it.");
        notes.Add($"{cause}, so its jobs become dead letters sooner.");

        int Effective() => QueueRules.Of(ValueOf, current.Defaults, current.Bounds).DeliveryCountLimit;

        string? ValueOf(string key) => configs.GetValueOrDefault(key) ?? existing.GetValueOrDefault(key);
    }
}
