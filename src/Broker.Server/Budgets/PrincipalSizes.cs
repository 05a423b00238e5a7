namespace Broker.Server.Budgets;

/// <summary>Sums the owners of one budget by principal. Not thread-safe.</summary>
internal sealed class PrincipalSizes
{
    private readonly OwnerSizes _owners;
    private readonly PrefixPrincipals _principals;

    // A largest owner that shrinks is replaced only when another one changes, which keeps an update constant in time.
    private readonly Dictionary<string, (long Total, string Largest)> _sums = new(StringComparer.Ordinal);

    public PrincipalSizes(OwnerSizes owners, PrefixPrincipals principals)
    {
        (_owners, _principals) = (owners, principals);
        foreach ((string owner, long bytes) in owners.All)
            Add(owner, bytes);
    }

    /// <summary>Call it after each change of the owners' sizes.</summary>
    public void Add(string owner, long bytes)
    {
        if (_principals.Of(owner) is not { } principal)
            return;
        (long total, string largest) = _sums.GetValueOrDefault(principal, (0, owner));
        _sums[principal] = (total + bytes, _owners.Of(owner) > _owners.Of(largest) ? owner : largest);
    }

    /// <summary>See <see cref="FairShare.HeldByPrincipal"/>. An owner without a principal holds only its own.</summary>
    public long HeldWith(string owner, long growth) =>
        _principals.Of(owner) is { } principal && _sums.TryGetValue(principal, out var sum)
            ? FairShare.HeldByPrincipal(sum.Total, sum.Largest == owner ? 0 : _owners.Of(sum.Largest), growth)
            : _owners.Of(owner);
}
