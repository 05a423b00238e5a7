namespace Broker.Cli.Input;

/// <summary>The names of the JSON fields that describe a record's key or value, as in the HTTP API.</summary>
internal sealed class PayloadFields(string name)
{
    public string Data { get; } = name;

    public string Base64 { get; } = name + "Base64";

    public string Encoding { get; } = name + "Encoding";

    public string SchemaId { get; } = name + "SchemaId";

    public string Subject { get; } = name + "Subject";

    public string Version { get; } = name + "Version";

    public string Message { get; } = name + "Message";

    public string Original { get; } = name + "Original";

    public string Error { get; } = name + "Error";

    public string[] All => [Data, Base64, Encoding, SchemaId, Subject, Version, Message, Original, Error];
}
