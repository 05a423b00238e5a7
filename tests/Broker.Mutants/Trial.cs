namespace Broker.Mutants;

/// <summary>One seed of a scenario, or one test with its arguments.</summary>
/// <param name="Run">Returns the failure, or null if the trial passes. It can be repeated.</param>
internal sealed record Trial(string Name, Func<string?> Run);
