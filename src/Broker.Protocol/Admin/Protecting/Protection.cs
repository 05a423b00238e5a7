namespace Broker.Protocol.Admin.Protecting;

/// <summary>
/// Makes the brokers refuse every request that would discard data of a topic or queue. A queue's protection covers its
/// topic NAME.dlq too. The name need not exist yet.
/// </summary>
/// <param name="IsPrefix">Whether it covers all names that start with <paramref name="Name"/>.</param>
internal sealed record Protection(string Name, bool IsPrefix = false)
{
    /// <inheritdoc/>
    public override string ToString() => IsPrefix ? $"prefix '{Name}'" : $"'{Name}'";
}
