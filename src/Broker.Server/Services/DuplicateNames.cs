namespace Broker.Server.Services;

/// <summary>Finds the names that a request lists more than once. Callers reject all of their entries.</summary>
internal static class DuplicateNames
{
    public static HashSet<T> In<T>(IEnumerable<T> names)
    {
        var once = new HashSet<T>();
        var twice = new HashSet<T>();
        foreach (T name in names)
        {
            if (!once.Add(name))
                twice.Add(name);
        }

        return twice;
    }
}
