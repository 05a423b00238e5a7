namespace Broker.Chaos.Histories;

/// <summary>Words for a person: what the nemesis did to whom.</summary>
internal sealed record Told(string Text) : OperationValue;
