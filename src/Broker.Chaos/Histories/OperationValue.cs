namespace Broker.Chaos.Histories;

/// <summary>What an operation was about. <see cref="Functions"/> says which function has which.</summary>
internal abstract record OperationValue;
