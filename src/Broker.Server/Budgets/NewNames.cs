namespace Broker.Server.Budgets;

/// <summary>How a new name's client changes its share of the reserve.</summary>
internal enum ClientShare : byte
{
    /// <summary>The name's owner alone decides.</summary>
    OfOwner,

    /// <summary>Others share the name's owner, and the client has added few names, so it may use the reserve.</summary>
    Small,

    /// <summary>The name has a new owner, and the client has added many of those, so it stops at the limit.</summary>
    Large,

    /// <summary>The name has a new owner, and all clients of its user together have added many of those.</summary>
    OfLargeUser,
}

/// <summary>
/// Distinguishes applications by their client where names cannot: random letters give one application many owners, and
/// UUIDs give many applications one. Further names of any other owner are not counted, because applications on one host
/// may look like one client. Thread-safe.
/// </summary>
/// <param name="budgets">The budgets that a name of this kind uses.</param>
internal sealed class NewNames(params StateBudget[] budgets)
{
    private readonly NewEntries _owners = new(budgets);
    private readonly NewEntries _unprefixed = new(budgets);
    private readonly NewEntries _ownersOfUsers = new(budgets);
    private readonly NewEntries _namesOfUsers = new(budgets);

    /// <param name="client">The default if it is unknown.</param>
    public ClientShare ShareOf(string name, BudgetClient client)
    {
        if (!IsCounted(client))
            return ClientShare.OfOwner;

        (NewEntries? counts, BudgetClient? user) = (CountsOf(name), client.WholeUser());
        if (counts is null)
        {
            // Different users can have one generated owner, as team1.orders and team2.orders do.
            bool isSmall = user is not null && FairShare.OwnerOf(name) != name && _namesOfUsers.AreFew(user.Value);
            return isSmall ? ClientShare.Small : ClientShare.OfOwner;
        }

        bool areFew = counts.AreFew(Without(name, client));
        if (counts == _unprefixed)
            return areFew ? ClientShare.Small : ClientShare.OfOwner;
        if (!areFew)
            return ClientShare.Large;
        return user is null || _ownersOfUsers.AreFew(user.Value) ? ClientShare.OfOwner : ClientShare.OfLargeUser;
    }

    /// <summary>Counts an admitted name. Call it before the name's state is added to a budget.</summary>
    public void Count(string name, BudgetClient client)
    {
        if (!IsCounted(client))
            return;

        NewEntries? counts = CountsOf(name);
        counts?.Count(Without(name, client));
        if (client.WholeUser() is { } user)
            (counts == _owners ? _ownersOfUsers : _namesOfUsers).Count(user);
    }

    // The Java client's default client id contains the group id or the transactional id.
    private static BudgetClient Without(string name, BudgetClient client) =>
        name.Length == 0 ? client : client with { Id = client.Id?.Replace(name, "*", StringComparison.Ordinal) };

    // Months of ordinary use must not make a client large.
    private bool IsCounted(BudgetClient client) =>
        client != default && Array.Exists(budgets, static budget => budget.IsHalfUsed);

    private NewEntries? CountsOf(string name)
    {
        string owner = FairShare.OwnerOf(name);
        if (owner == FairShare.Unprefixed)
            return _unprefixed;
        return Array.Exists(budgets, budget => budget.HeldBy(owner) > 0) ? null : _owners;
    }
}
