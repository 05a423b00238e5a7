namespace Broker.Storage;

/// <summary>The result of one scrub step.</summary>
/// <param name="Bytes">The bytes that were read and verified.</param>
/// <param name="Damage">The corruption that was found, if any. It is already reported to the log.</param>
internal readonly record struct ScrubStep(long Bytes, LogDamage? Damage);
