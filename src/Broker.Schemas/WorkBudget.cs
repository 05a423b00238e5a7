namespace Broker.Schemas;

/// <summary>
/// The work that validation may do, in proportion to the size of its input. A step is about one value checked against
/// one type. Pass it by reference; one thread uses it at a time.
/// </summary>
internal struct WorkBudget
{
    private const long BaseSteps = 50_000;
    private const long StepsPerByte = 32;
    private const long BasePatternMilliseconds = 1_000;
    private const long BytesPerPatternMillisecond = 4_096;

    private long _steps;
    private long _patternMilliseconds;

    /// <summary>The budget for payloads of this total uncompressed size.</summary>
    public WorkBudget(long payloadBytes)
    {
        long bytes = Math.Clamp(payloadBytes, 0, int.MaxValue);
        _steps = BaseSteps + (StepsPerByte * bytes);
        _patternMilliseconds = BasePatternMilliseconds + (bytes / BytesPerPatternMillisecond);
    }

    internal readonly bool HasPatternTime => _patternMilliseconds > 0;

    internal static WorkBudget OfSteps(long steps) =>
        new() { _steps = steps, _patternMilliseconds = BasePatternMilliseconds };

    internal bool TrySpend(long steps = 1) => (_steps -= steps) >= 0;

    internal void SpendPatternTime(long milliseconds) => _patternMilliseconds -= milliseconds;
}
