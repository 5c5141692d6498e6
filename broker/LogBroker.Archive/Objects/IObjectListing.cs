using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Lists a store. The names alone tell what it has of a partition.</summary>
internal interface IObjectListing
{
    /// <summary>Returns all objects below a prefix, in order of their keys. Throws <see cref="IOException"/>.</summary>
    Task<IReadOnlyList<StoredObject>> List(string prefix);
}
