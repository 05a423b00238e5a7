using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>
/// ACLs on the sequence's own names. The clusters allow everything on a resource that has no ACL, so each one changes
/// what the anonymous caller of the other steps may do.
/// </summary>
internal sealed class Acls(Session session, Topics topics)
{
    private const sbyte Any = 1;
    private const sbyte Match = 2;
    private const sbyte Literal = 3;
    private const sbyte Prefixed = 4;
    private const sbyte Deny = 2;
    private const sbyte Allow = 3;

    private readonly HashSet<string> _names = [];

    private Dice Dice => session.Dice;

    public async Task CreateAsync()
    {
        CreateAclsRequest request = new();
        for (int left = Dice.Between(1, 3); left > 0; left--)
        {
            (sbyte type, string name, sbyte pattern) = AnyPattern();
            _names.Add(name);
            request.Creations.Add(new()
            {
                ResourceType = type,
                ResourceName = name,
                ResourcePatternType = pattern,
                Principal = Dice.Mostly(Dice.Pick("User:ANONYMOUS", "User:*"), "User:other", "Group:all", "nobody"),
                Host = Dice.Mostly("*", "192.0.2.1"),
                Operation = Dice.Pick<sbyte>(2, 3, 3, 4, 4, 5, 6, 7, 8, 8, 10, 11),
                PermissionType = Dice.Pick(Allow, Allow, Allow, Deny),
            });
        }

        await session.SendAsync(request);
        await topics.SettleAsync();
    }

    public Task DescribeAsync()
    {
        var filter = AnyFilter();
        return session.SendAsync(new DescribeAclsRequest
        {
            ResourceTypeFilter = filter.ResourceTypeFilter,
            ResourceNameFilter = filter.ResourceNameFilter,
            PatternTypeFilter = filter.PatternTypeFilter,
            PrincipalFilter = filter.PrincipalFilter,
            HostFilter = filter.HostFilter,
            Operation = filter.Operation,
            PermissionType = filter.PermissionType,
        });
    }

    public async Task DeleteAsync()
    {
        await session.SendAsync(new DeleteAclsRequest { Filters = { AnyFilter() } });
        await topics.SettleAsync();
    }

    public async Task TearDownAsync()
    {
        if (_names.Count == 0)
            return;
        DeleteAclsRequest request = new();
        foreach (string name in _names)
            request.Filters.Add(Filter(name));
        await session.QueryAsync(request);
        await topics.SettleAsync();
    }

    private static DeleteAclsRequest.DeleteAclsFilter Filter(string name) => new()
    {
        ResourceTypeFilter = Any,
        ResourceNameFilter = name,
        PatternTypeFilter = Any,
        Operation = Any,
        PermissionType = Any,
    };

    private (sbyte Type, string Name, sbyte Pattern) AnyPattern()
    {
        (sbyte type, string name) =
            Dice.Pick<(sbyte, string)>((2, "a"), (2, "a"), (2, "c"), (3, "g"), (3, "g"), (5, "t"));
        return Dice.Chance(25) ? (type, session.Prefix, Prefixed) : (type, session.Prefix + name, Literal);
    }

    private DeleteAclsRequest.DeleteAclsFilter AnyFilter()
    {
        (sbyte type, string name, sbyte pattern) = AnyPattern();
        var filter = Filter(name);
        (filter.ResourceTypeFilter, filter.PatternTypeFilter) = (Dice.Pick(type, Any), Dice.Pick(pattern, Any, Match));
        filter.PrincipalFilter = Dice.Mostly(null, "User:ANONYMOUS", "User:*");
        filter.HostFilter = Dice.Mostly(null, "*", "192.0.2.1");
        (filter.Operation, filter.PermissionType) = (Dice.Mostly<sbyte>(Any, 2, 3, 8), Dice.Mostly(Any, Allow, Deny));
        return filter;
    }
}
