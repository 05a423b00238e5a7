namespace Broker.Model.Quotas;

/// <summary>The clients that a quota applies to: a user, a client id, both, or an IP address.</summary>
/// <param name="User">A user name without <c>User:</c>, <see cref="Default"/>, or null.</param>
/// <param name="ClientId">A client id, <see cref="Default"/>, or null.</param>
/// <param name="Ip">An IP address, <see cref="Default"/>, or null.</param>
public readonly record struct QuotaEntity(string? User = null, string? ClientId = null, string? Ip = null)
{
    /// <summary>In place of a name: each user, client id or address that has no quota of its own.</summary>
    public const string Default = "<default>";

    /// <summary>Builds an entity from the components of the Kafka protocol, where a null name is the default.</summary>
    /// <returns>Null if a type is unknown or repeated.</returns>
    public static QuotaEntity? FromComponents(IEnumerable<(string Type, string? Name)> components)
    {
        QuotaEntity? entity = default(QuotaEntity);
        foreach ((string type, string? name) in components)
        {
            entity = (type, entity) switch
            {
                ("user", { User: null } known) => known with { User = name ?? Default },
                ("client-id", { ClientId: null } known) => known with { ClientId = name ?? Default },
                ("ip", { Ip: null } known) => known with { Ip = name ?? Default },
                _ => null,
            };
        }

        return entity;
    }

    /// <summary>The inverse of <see cref="FromComponents"/>.</summary>
    public IEnumerable<(string Type, string? Name)> ToComponents() =>
        from part in new (string Type, string? Name)[] { ("user", User), ("client-id", ClientId), ("ip", Ip) }
        where part.Name is not null
        select (part.Type, part.Name == Default ? null : part.Name);

    /// <inheritdoc/>
    public override string ToString() =>
        string.Join(' ', ToComponents().Select(part => $"{part.Type}={part.Name ?? Default}"));
}
