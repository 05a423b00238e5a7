namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Identifies a policy. Operator policies have their own names.</summary>
public sealed record PolicyName(
    string Name, string VirtualHost = VirtualHostDefinition.DefaultName, bool IsOperator = false)
{
    public override string ToString() => $"{(IsOperator ? "operator " : "")}policy '{Name}' in vhost '{VirtualHost}'";
}
