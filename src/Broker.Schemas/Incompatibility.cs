namespace Broker.Schemas;

/// <summary>A reason why a reader's schema cannot read some data of a writer's schema.</summary>
/// <param name="Path">The field, such as <c>Order.lines[].price</c>.</param>
/// <param name="Reason">The cause and the remedy.</param>
internal sealed record Incompatibility(string Path, string Reason)
{
    public override string ToString() => $"{Path}: {Reason}";
}
