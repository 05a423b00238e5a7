namespace Broker.Interleaving.Rewriting;

/// <summary>A place where a method uses a field or calls a method. Instrumented code passes its number.</summary>
internal sealed record Site(string Method, string Member, bool IsSynchronization)
{
    private static readonly List<Site> All = [];

    public static Site Of(int number)
    {
        lock (All)
            return All[number];
    }

    public int Register()
    {
        lock (All)
        {
            All.Add(this);
            return All.Count - 1;
        }
    }

    public override string ToString() => $"{Method} ({Member})";
}
