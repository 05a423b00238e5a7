namespace Broker.Interleaving;

/// <summary>
/// A deliberate bug, which shows that a scenario can fail. A method is named <c>Type.Method</c>, with the innermost
/// type and without generic arguments, and includes its lambdas.
/// </summary>
public abstract record PlantedRace(string Method);

/// <summary>The method's <c>lock</c> statements on a <see cref="Lock"/> do nothing.</summary>
public sealed record MissingLock(string Method) : PlantedRace(Method);

/// <summary>The method's <see cref="Interlocked"/> operations on integers read and write in two steps.</summary>
public sealed record NonAtomicUpdate(string Method) : PlantedRace(Method);

/// <summary>The method sees a constant for a Boolean field, or for the result of a call to a project method.</summary>
public sealed record IgnoredCheck(string Method, string Member, bool Value) : PlantedRace(Method);
