// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {Hashes} from "@openzeppelin/contracts/utils/cryptography/Hashes.sol";

/// @notice All that a key has earned in a job so far.
struct Pay {
    address key;
    uint128 amount;
}

/// @notice The Merkle tree of a job's pay, for OpenZeppelin's MerkleProof. A node without a sibling moves up as it is.
library PayTree {
    /// @dev Hashed twice, so that no inner node can pass for a leaf.
    function leaf(Pay calldata pay) internal pure returns (bytes32) {
        return keccak256(abi.encode(keccak256(abi.encode(pay.key, pay.amount))));
    }

    /// @dev The root of a list that is not empty, and the proof of its entry `index`.
    function build(Pay[] calldata pays, uint256 index) internal pure returns (bytes32, bytes32[] memory proof) {
        bytes32[] memory nodes = new bytes32[](pays.length);
        for (uint256 i; i < pays.length; ++i) {
            nodes[i] = leaf(pays[i]);
        }
        bytes32[32] memory siblings;
        uint256 depth;
        for (uint256 count = pays.length; count > 1; count = (count + 1) / 2) {
            if (index ^ 1 < count) siblings[depth++] = nodes[index ^ 1];
            index /= 2;
            for (uint256 i; i < count; i += 2) {
                nodes[i / 2] = i + 1 < count ? Hashes.commutativeKeccak256(nodes[i], nodes[i + 1]) : nodes[i];
            }
        }
        proof = new bytes32[](depth);
        for (uint256 i; i < depth; ++i) {
            proof[i] = siblings[i];
        }
        return (nodes[0], proof);
    }
}
