namespace Broker.Comparison;

/// <summary>The random choices of one step, which are the same for both clusters.</summary>
internal sealed class Dice(int seed)
{
    private readonly Random _random = new(seed);

    public bool Chance(int percent) => _random.Next(100) < percent;

    /// <summary>Includes both bounds.</summary>
    public int Between(int min, int max) => _random.Next(min, max + 1);

    public T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>The usual value, or in one of eight cases an odd one.</summary>
    public T Mostly<T>(T usual, params T[] odd) => _random.Next(8) > 0 ? usual : Pick(odd);

    /// <summary>One choice, or sometimes two different ones.</summary>
    public T[] Some<T>(params T[] choices) =>
        Chance(65) ? [Pick(choices)] : [.. new[] { Pick(choices), Pick(choices) }.Distinct()];
}
