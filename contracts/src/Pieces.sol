// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

/// @notice Proofs for the tree of src/network/chunks/merkle.ts (RFC 6962), over the SHA-256 digests of pieces of 1 KiB.
library Pieces {
    /// @param path the siblings from the leaf upwards, without levels on which the node has none
    function verify(bytes32 root, uint256 count, uint256 index, bytes calldata piece, bytes32[] calldata path)
        internal
        pure
        returns (bool)
    {
        if (index >= count || piece.length > 1024) return false;
        bytes32 node = sha256(abi.encodePacked(hex"00", sha256(piece)));
        uint256 used;
        for (; count > 1; count = (count + 1) / 2) {
            if (index ^ 1 < count) {
                if (used == path.length) return false;
                node = index & 1 == 0 ? _parent(node, path[used]) : _parent(path[used], node);
                ++used;
            }
            index /= 2;
        }
        return used == path.length && node == root;
    }

    function _parent(bytes32 left, bytes32 right) private pure returns (bytes32) {
        return sha256(abi.encodePacked(hex"01", left, right));
    }
}
