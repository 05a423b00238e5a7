using Broker.Chaos.Clients;

namespace Broker.Chaos.Workloads;

/// <summary>How far a group has come.</summary>
internal static class GroupProgress
{
    /// <summary>Whether the group has committed offsets behind these; also false where nobody tells.</summary>
    public static async Task<bool> IsBehindAsync(
        this IGroupMember member, IReadOnlyDictionary<int, long> offsets, KeyTable keys)
    {
        try
        {
            var committed = await member.CommittedAsync(offsets.Keys.Select(key => keys[key]));
            return offsets.All(each => committed.GetValueOrDefault(keys[each.Key]) > each.Value);
        }
        catch (InDoubtException)
        {
            return false;
        }
    }
}
