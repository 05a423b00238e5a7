namespace Broker.Mutants;

/// <summary>The switch that the mutated sources read. It applies to the whole process.</summary>
public static class Mutant
{
    private static string? _active;

    public static bool Is(string mutation) => _active == mutation;

    /// <summary>Runs code with one mutation enabled.</summary>
    public static T With<T>(string mutation, Func<T> code)
    {
        _active = mutation;
        try
        {
            return code();
        }
        finally
        {
            _active = null;
        }
    }
}
