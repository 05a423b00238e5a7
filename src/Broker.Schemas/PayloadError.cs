namespace Broker.Schemas;

/// <summary>The first place where a payload does not match its schema.</summary>
/// <param name="Path">The field, such as <c>$.lines[2].price</c>. <c>$</c> is the whole payload.</param>
/// <param name="Reason">What is wrong there.</param>
internal sealed record PayloadError(string Path, string Reason)
{
    public override string ToString() => $"{Path}: {Reason}";
}
