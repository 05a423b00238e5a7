namespace Broker.Schemas;

/// <summary>A payload or its JSON form does not match the schema, or exceeds a limit.</summary>
internal sealed class PayloadException(PayloadError error) : Exception(error.ToString())
{
    public PayloadError Error { get; } = error;
}
