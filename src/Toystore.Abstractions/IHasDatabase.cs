namespace Toystore;

/// <summary>A store that may keep its keys in another database than 0.</summary>
internal interface IHasDatabase
{
    /// <summary>The number of the database.</summary>
    int Database { get; }

    /// <summary>Returns the database of a store; 0 if it does not say.</summary>
    static int Of(IToystore store) => (store as IHasDatabase)?.Database ?? 0;
}
